package dev.grapevine.coordinates;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.protocol.Protocol;
import dev.grapevine.protocol.ProtocolContext;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Maintains network coordinates from the round trips of normal probes. Some probes ask for the member's coordinate,
 * which comes back with the answer, so no packet is sent for it. The first {@value #FIRST} probes of a node ask, then
 * one in eight seconds until it has asked {@value #NEWCOMER} times, and then one a minute. If the application asks for a
 * round trip, the node first asks the two members for their present coordinates.
 */
@SuppressWarnings("exports") // for this project's own modules
public final class CoordinateProtocol implements Protocol<CoordinateMessage, CoordinateCommand> {
    private static final int FIRST = 5;
    private static final int NEWCOMER = 16;
    private static final long NEWCOMER_NANOS = 8_000_000_000L;
    private static final long SETTLED_NANOS = 60_000_000_000L;
    private static final long ANSWER_NANOS = 3_000_000_000L;
    private static final int MAX_WAITING = 1_000;
    private static final int SPARE_PLACES = 64;

    /**
     * A member's coordinate and its last round trips. They share one object, so that each probe touches memory in one
     * place only.
     */
    private static final class Place extends LatencyFilter {
        @Nullable
        Coordinate at;

        long atNanos; // when it arrived
    }

    private record Waiting(long command, Member one, Member other, long sinceNanos) {
        boolean isOver(ProtocolContext moment) {
            return moment.nowNanos() >= sinceNanos + ANSWER_NANOS;
        }
    }

    private final Vivaldi vivaldi;
    private final Map<Address, Place> places = new HashMap<>(); // of members that were asked; never iterated
    private final List<Waiting> waiting = new ArrayList<>(); // oldest first
    private long askedNanos;
    private int asked;

    public CoordinateProtocol(RandomGenerator random) {
        vivaldi = new Vivaldi(random);
    }

    /**
     * The estimated time from this node to {@code relay}, on to {@code target} and back, nanoseconds; -1 if a
     * coordinate is unknown.
     */
    public long detourNanos(Member relay, Member target) {
        Coordinate middle = at(relay);
        Coordinate end = at(target);
        return middle == null || end == null
                ? -1
                : vivaldi.coordinate().distanceNanos(middle) + middle.distanceNanos(end);
    }

    private @Nullable Coordinate at(Member member) {
        Place known = places.get(member.address());
        return known == null ? null : known.at;
    }

    @Override
    public void handle(
            Input<CoordinateMessage, CoordinateCommand> input,
            ProtocolContext moment,
            List<Effect<CoordinateMessage>> effects) {
        switch (input) {
            case Input.BeforeProbe(Address peer) -> {
                long wait = asked < FIRST ? 0 : asked < NEWCOMER ? NEWCOMER_NANOS : SETTLED_NANOS;
                if (moment.nowNanos() - askedNanos >= wait) ask(peer, moment, effects);
            }
            case Input.Received(Address from, CoordinateMessage(Coordinate place)) -> {
                Place known = places.get(from); // null if this node did not ask
                if (place == null) effects.add(new Effect.Send<>(from, new CoordinateMessage(vivaldi.coordinate())));
                else if (known != null) {
                    known.at = place;
                    known.atNanos = moment.nowNanos();
                }
            }
            case Input.RttMeasured(Member member, long nanos) -> {
                Place known = places.get(member.address());
                if (known != null && known.at != null) vivaldi.update(known, known.at, nanos);
            }
            case Input.MembershipChanged(MemberChanged change)
            when !change.member().isLive() -> places.remove(change.member().address());
            case Input.CommandReceived(long id, CoordinateCommand.RoundTrip(String one, String other)) -> {
                if (waiting.size() >= MAX_WAITING)
                    throw new IllegalArgumentException(MAX_WAITING + " questions are waiting");
                Member here = locate(one, moment, effects);
                waiting.add(new Waiting(id, here, locate(other, moment, effects), moment.nowNanos()));
            }
            default -> {}
        }
        if (!waiting.isEmpty()) settle(moment, effects);
    }

    private void ask(Address peer, ProtocolContext moment, List<Effect<CoordinateMessage>> effects) {
        if (places.size() > 2 * moment.liveMembers() + SPARE_PLACES) places.clear(); // members have moved
        places.computeIfAbsent(peer, address -> new Place());
        askedNanos = moment.nowNanos();
        asked++;
        effects.add(new Effect.Send<>(peer, new CoordinateMessage(null)));
    }

    private Member locate(String name, ProtocolContext moment, List<Effect<CoordinateMessage>> effects) {
        Member member = moment.member(name);
        if (member == null || !member.isLive()) throw new IllegalArgumentException("no live member is called " + name);
        if (!isSelf(member, moment)) ask(member.address(), moment, effects);
        return member;
    }

    private static boolean isSelf(Member member, ProtocolContext moment) {
        return member.name().equals(moment.self().name());
    }

    /** The member's coordinate, no older than the question if it arrives in time; null if there is none. */
    private @Nullable Coordinate place(Member member, Waiting question, ProtocolContext moment) {
        if (isSelf(member, moment)) return vivaldi.coordinate();
        Place known = places.get(member.address());
        return known != null && (known.atNanos >= question.sinceNanos || question.isOver(moment)) ? known.at : null;
    }

    private void settle(ProtocolContext moment, List<Effect<CoordinateMessage>> effects) {
        waiting.removeIf(question -> {
            Coordinate here = place(question.one, question, moment);
            Coordinate there = place(question.other, question, moment);
            if (here != null && there != null) {
                boolean same = question.one.name().equals(question.other.name());
                effects.add(new Effect.Complete<>(question.command, same ? 0L : here.distanceNanos(there)));
                return true;
            }
            if (!question.isOver(moment)) return false;
            String silent = (here == null ? question.one : question.other).name();
            effects.add(new Effect.Reject<>(question.command, silent + " does not say where it is"));
            return true;
        });
    }

    @Override
    public long nextDeadlineNanos() {
        return waiting.isEmpty() ? Long.MAX_VALUE : waiting.getFirst().sinceNanos + ANSWER_NANOS;
    }
}
