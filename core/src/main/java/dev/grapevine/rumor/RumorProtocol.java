package dev.grapevine.rumor;

import dev.grapevine.core.Address;
import dev.grapevine.core.GossipMode;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.protocol.Protocol;
import dev.grapevine.protocol.ProtocolContext;
import dev.grapevine.protocol.SequenceRange;
import dev.grapevine.rumor.RumorMessage.Copies;
import dev.grapevine.rumor.RumorMessage.Copy;
import dev.grapevine.rumor.RumorMessage.Digest;
import dev.grapevine.rumor.RumorMessage.Line;
import dev.grapevine.rumor.RumorMessage.Range;
import dev.grapevine.rumor.RumorMessage.Request;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Hash;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.random.RandomGenerator;

/**
 * Spreads rumors to all members by simple epidemics (Demers et al., PODC 1987, §1.3). In every period each node
 * compares its rumors with {@code fanout} random peers, by push, pull or push-pull. Nodes exchange digests first, so a
 * payload only goes to a node that lacks it and has not requested it elsewhere.
 *
 * <p>Digests name sources with news for long enough to reach every member. If a node was away meanwhile, the {@link
 * #digest} in its probes reveals that, and two nodes then compare all sources.
 *
 * <p>No rumor is delivered twice. Each copy carries its age and expires a day after its origin wrote it. Each node
 * remembers the numbers it has seen as ranges per source, for twice as long.
 */
public final class RumorProtocol implements Protocol<RumorMessage, PublishRumor> {
    /** Largest payload. */
    public static final int MAX_BYTES = 1 << 20;

    private static final long MAX_HELD_BYTES = 64 << 20;
    private static final int OVERHEAD_BYTES = 250; // estimated cost of a rumor besides its payload
    private static final int MAX_SOURCES = 100_000;
    private static final long MAX_PERIOD_BYTES = 4 << 20;
    private static final int MAX_FRUITLESS = 6; // the time between useless comparisons doubles up to 64 periods

    /** Counts since the start: payloads received, and how many of them were new. */
    public record Metrics(long payloads, long deliveries) {}

    /** The rumors of one source at this node. */
    private static final class Source {
        final long id;
        final Ranges seen = new Ranges();
        final Ranges stored = new Ranges();
        final TreeMap<Long, Held> held = new TreeMap<>(); // by sequence
        long learnedNanos;

        Source(long id) {
            this.id = id;
        }

        /** The numbers of the stored rumors. */
        List<Range> known() {
            return held.isEmpty() ? List.of() : stored.from(held.firstKey());
        }
    }

    private record Held(Copy copy, long bornMillis, long learnedNanos) {
        int cost() {
            return copy.payload().length + OVERHEAD_BYTES;
        }
    }

    private final RumorSettings settings;
    private final long lifeMillis;
    private final int hotPeriods;
    private final long phaseNanos;
    private final RandomGenerator random;
    private long self; // this process as a source
    private final LinkedHashMap<Long, Source> sources = new LinkedHashMap<>(); // longest without news first
    private final TreeSet<Held> oldestFirst = new TreeSet<>(Comparator.comparingLong(Held::bornMillis)
            .thenComparingLong(held -> held.copy().source())
            .thenComparingLong(held -> held.copy().sequence()));
    private Map<Long, Ranges> requested = new HashMap<>(); // by source; only looked up
    private Map<Long, Ranges> requestedBefore = new HashMap<>(); // the same for the period before
    private long requestedNanos;
    private long written;
    private long heldBytes;
    private long digest;
    private long nextPeriodNanos = Long.MAX_VALUE;
    private long budgetPeriod = -1;
    private long budgetBytes;
    private long comparedNanos = Long.MIN_VALUE / 2;
    private long deliveriesWhenCompared = -1;
    private int fruitless;
    private long sleptMillis;
    private long waitedMillis; // how long messages may have waited that are handled before wakingNanos
    private long wakingNanos;
    private long payloads;
    private long deliveries;

    // Of the present input:
    private long nowNanos;
    private int members;
    private int datagramBytes;
    private List<Effect<RumorMessage>> effects = List.of();

    /** @param lifeNanos from the publication of a rumor until its last copy expires; equal on all nodes */
    public RumorProtocol(RumorSettings settings, long lifeNanos, RandomGenerator random) {
        this(settings, lifeNanos, random, random.nextLong(settings.intervalNanos()), 0);
    }

    /** @param hotPeriods number of periods in which a node offers a rumor; 0 to derive it from the number of members */
    RumorProtocol(RumorSettings settings, long lifeNanos, RandomGenerator random, long phaseNanos, int hotPeriods) {
        this.settings = settings;
        lifeMillis = lifeNanos / 1_000_000;
        this.hotPeriods = hotPeriods;
        this.phaseNanos = phaseNanos;
        this.random = random;
        self = random.nextLong();
        if (neverSleeps()) nextPeriodNanos = phaseNanos;
    }

    /** Counts since the start. */
    public Metrics metrics() {
        return new Metrics(payloads, deliveries);
    }

    @Override
    public int digest(long nowNanos) {
        return Long.hashCode(digest);
    }

    @Override
    public List<SequenceRange> syncRanges() {
        List<SequenceRange> marks = new ArrayList<>();
        for (Source source : sources.values())
            for (Range range : source.known()) marks.add(new SequenceRange(source.id, range.first(), range.last()));
        return marks;
    }

    @Override
    public boolean contains(SequenceRange mark) {
        Source source = sources.get(mark.source());
        return source != null && source.seen.contains(mark.first(), mark.last());
    }

    @Override
    public long nextDeadlineNanos() {
        if (oldestFirst.isEmpty()) return nextPeriodNanos;
        return Math.min(nextPeriodNanos, (oldestFirst.first().bornMillis() + lifeMillis - sleptMillis) * 1_000_000);
    }

    @Override
    public void handle(
            Input<RumorMessage, PublishRumor> input, ProtocolContext moment, List<Effect<RumorMessage>> effects) {
        if (input instanceof Input.ClockJumped(long nanos) && nanos > 0) sleptMillis += nanos / 1_000_000;
        begin(moment, effects);
        switch (input) {
            case Input.CommandReceived(long id, PublishRumor(byte[] payload)) -> write(id, payload, moment.self());
            case Input.Received(Address from, Digest digest) -> {
                if (digest.asks()) offer(from, digest);
                if (digest.offers()) request(from, digest.lines());
            }
            case Input.Received(Address from, Request(List<Line> lines)) -> {
                for (List<Copy> part : split(copies(lines), 4)) send(from, new Copies(part));
            }
            case Input.Received(Address from, Copies(List<Copy> copies)) -> {
                for (Copy copy : copies) learn(copy, from);
            }
            case Input.DigestMismatch(Address peer) -> compare(peer);
            case Input.MembershipChanged(MembershipEvent.SelfChanged changed) -> {
                // A copy of this process may continue with the same numbers and random draws. The generation
                // distinguishes them.
                self = Hash.join(random.nextLong(), moment.self().generation());
                written = 0;
            }
            case Input.MembershipChanged(MembershipEvent.Paused paused) -> woke(paused.pauseNanos());
            case Input.ClockJumped(long nanos) when nanos > 0 -> woke(nanos);
            case Input.Tick()
            when nowNanos >= nextPeriodNanos -> {
                nextPeriodNanos = neverSleeps() || isSpreading() ? nextPeriod() : Long.MAX_VALUE;
                // Twice as long as others offer a rumor: nodes stop at different times, and an unnamed rumor would be
                // offered again.
                if (nextPeriodNanos != Long.MAX_VALUE)
                    exchange(moment.samplePeers(settings.fanout()), lines(2 * hotNanos()), false);
            }
            default -> {} // peers are drawn when they are needed
        }
    }

    private void begin(ProtocolContext moment, List<Effect<RumorMessage>> effects) {
        this.effects = effects;
        nowNanos = moment.nowNanos();
        members = moment.liveMembers();
        datagramBytes = moment.maxDatagramBytes();
        long period = nowNanos / settings.intervalNanos();
        if (period != budgetPeriod) budgetBytes = MAX_PERIOD_BYTES;
        budgetPeriod = period;
        while (!oldestFirst.isEmpty() && nowMillis() - oldestFirst.first().bornMillis() >= lifeMillis)
            drop(oldestFirst.first());
    }

    // ---- time

    /**
     * The clock by which copies age. It counts every jump of the wall clock that may have been a sleep. So a copy may
     * expire early on one node, but never late. The node then gets it back from others, with its true age, or the
     * digests would differ until it has expired everywhere.
     */
    private long nowMillis() {
        return nowNanos / 1_000_000 + sleptMillis;
    }

    /** What is handled in the next second may have waited for as long as this node did nothing. */
    private void woke(long nanos) {
        waitedMillis = nanos / 1_000_000;
        wakingNanos = nowNanos + 1_000_000_000L;
    }

    private boolean neverSleeps() {
        return settings.continuous() || settings.mode() == GossipMode.PULL; // a pulling node must ask on its own
    }

    /**
     * How long a node offers a rumor: (2 ln n + 4)/K periods. In one period an informed node misses a given other one
     * with probability e^-K/n. So after this time the chance that any node lacks the rumor is about e^-4/n without
     * loss, and still small with a fifth of the packets lost.
     */
    private long hotNanos() {
        int periods = hotPeriods > 0
                ? hotPeriods
                : Math.max(2, (int) Math.ceil((2 * Math.log(members) + 4) / settings.fanout()));
        return periods * settings.intervalNanos();
    }

    private boolean isSpreading() {
        return !sources.isEmpty() && nowNanos - sources.lastEntry().getValue().learnedNanos < hotNanos();
    }

    // Periods keep their random phase, so that nodes activated by the same message do not exchange at the same moment.
    private long nextPeriod() {
        return nowNanos + settings.intervalNanos() - Math.floorMod(nowNanos - phaseNanos, settings.intervalNanos());
    }

    // ---- stored rumors

    private void write(long id, byte[] payload, Member writer) {
        if (payload.length > MAX_BYTES)
            throw new IllegalArgumentException(
                    "a rumor of " + payload.length + " bytes is refused: the limit is " + MAX_BYTES + " bytes");
        Copy copy = new Copy(self, written + 1, 0, 0, writer.name(), payload);
        if (!hold(copy))
            throw new IllegalArgumentException("rumors of " + heldBytes
                    + " bytes are still spreading, the most that a node holds: try again in some seconds");
        written++;
        effects.add(new Effect.Complete<>(id, id(copy)));
        publish(copy, writer.address());
    }

    private void learn(Copy received, Address from) {
        payloads++;
        Source source = sources.get(received.source());
        boolean known = source != null && source.seen.contains(received.sequence());
        boolean stored = source != null && source.stored.contains(received.sequence());
        if (known ? stored || !isRequested(received) : received.source() == self) return;
        int hops = Math.min(received.hops() + 1, RumorMessage.MAX_HOPS);
        long waited = nowNanos < wakingNanos ? waitedMillis : 0;
        Copy copy = received.after(received.ageMillis() + waited, hops);
        if (copy.ageMillis() >= lifeMillis || !hold(copy) || known) return;
        deliveries++;
        publish(copy, from);
    }

    private boolean isRequested(Copy copy) {
        return unrequested(copy.source(), List.of(new Range(copy.sequence(), copy.sequence())))
                .isEmpty();
    }

    /** The parts of {@code ranges} that this node has not requested lately. */
    private List<Range> unrequested(long source, List<Range> ranges) {
        for (Map<Long, Ranges> earlier : List.of(requested, requestedBefore)) {
            Ranges asked = earlier.get(source);
            if (asked != null) ranges = asked.missing(ranges);
        }
        return ranges;
    }

    private static String id(Copy copy) {
        return Long.toUnsignedString(copy.source(), 36) + "#" + copy.sequence();
    }

    private void publish(Copy copy, Address from) {
        effects.add(
                new Effect.Publish<>(new Rumor(id(copy), copy.payload(), copy.origin(), from, copy.hops(), nowNanos)));
        if (nextPeriodNanos == Long.MAX_VALUE) nextPeriodNanos = nextPeriod();
    }

    /** Stores a copy and drops the oldest ones to make room. Returns false if these are still spreading. */
    private boolean hold(Copy copy) {
        Held held = new Held(copy, nowMillis() - copy.ageMillis(), nowNanos);
        while (heldBytes + held.cost() > MAX_HELD_BYTES) {
            if (nowNanos - oldestFirst.first().learnedNanos() < 2 * hotNanos()) return false;
            drop(oldestFirst.first());
        }
        Source source = sources.computeIfAbsent(copy.source(), Source::new);
        source.seen.addWithinLimit(copy.sequence());
        source.stored.addWithinLimit(copy.sequence());
        source.held.put(copy.sequence(), held);
        source.learnedNanos = nowNanos;
        sources.putLast(source.id, source);
        oldestFirst.add(held);
        heldBytes += held.cost();
        digest ^= Hash.join(copy.source(), copy.sequence());
        forget();
        return true;
    }

    private void drop(Held held) {
        Copy copy = held.copy();
        oldestFirst.remove(held);
        heldBytes -= held.cost();
        digest ^= Hash.join(copy.source(), copy.sequence());
        Source source = sources.get(copy.source());
        if (source == null) return;
        source.held.remove(copy.sequence());
        source.stored.remove(copy.sequence());
    }

    // Remember a source until all copies of its rumors have surely expired.
    private void forget() {
        while (true) {
            Source oldest = sources.firstEntry().getValue();
            if (sources.size() <= MAX_SOURCES && (nowNanos - oldest.learnedNanos) / 1_000_000 < 2 * lifeMillis) return;
            for (Held held : List.copyOf(oldest.held.values())) drop(held);
            sources.remove(oldest.id);
        }
    }

    // ---- exchanges

    /** The known rumors of sources with news within that time, ordered by source. */
    private List<Line> lines(long withinNanos) {
        List<Line> lines = new ArrayList<>();
        for (Source source : sources.sequencedValues().reversed()) {
            if (nowNanos - source.learnedNanos > withinNanos) break;
            List<Range> known = source.known();
            if (!known.isEmpty()) lines.add(new Line(source.id, known));
        }
        lines.sort(Comparator.comparingLong(Line::source));
        return lines;
    }

    private void exchange(List<Address> peers, List<Line> lines, boolean complete) {
        boolean asks = complete || settings.mode() != GossipMode.PUSH;
        boolean offers = complete || settings.mode() != GossipMode.PULL;
        for (Digest digest : digests(asks, offers, complete, lines)) for (Address peer : peers) send(peer, digest);
    }

    /** Digests that fit one datagram each and together cover all sources. */
    private List<Digest> digests(boolean asks, boolean offers, boolean complete, List<Line> lines) {
        List<List<Line>> parts = lines.isEmpty() ? List.of(lines) : split(lines, Digest.OVERHEAD_BYTES);
        List<Digest> digests = new ArrayList<>();
        for (int i = 0; i < parts.size(); i++) {
            long low = i == 0 ? Long.MIN_VALUE : parts.get(i).getFirst().source();
            long high = i + 1 == parts.size()
                    ? Long.MAX_VALUE
                    : parts.get(i + 1).getFirst().source() - 1;
            digests.add(new Digest(asks, offers, complete, low, high, parts.get(i)));
        }
        return digests;
    }

    /** Splits entries into parts that fit one datagram each. A larger entry stays alone. */
    private <T extends Encodable> List<List<T>> split(List<T> entries, int overheadBytes) {
        List<List<T>> parts = new ArrayList<>();
        int size = 0;
        for (T entry : entries) {
            int more = entry.sizeBytes();
            if (parts.isEmpty() || size + more > datagramBytes) {
                parts.add(new ArrayList<>());
                size = overheadBytes;
            }
            parts.getLast().add(entry);
            size += more;
        }
        return parts;
    }

    private void offer(Address to, Digest digest) {
        Map<Long, Ranges> theirs = new HashMap<>(); // iterated, but the order has no effect
        for (Line line : digest.lines()) {
            Ranges known = theirs.computeIfAbsent(line.source(), source -> new Ranges());
            for (Range range : line.ranges()) known.add(range);
        }
        Map<Long, Line> offered = new TreeMap<>();
        List<Line> ours = lines(digest.complete() ? Long.MAX_VALUE : hotNanos());
        for (Line line : ours) if (!theirs.containsKey(line.source())) offered.put(line.source(), line);
        theirs.forEach((id, known) -> {
            Source source = sources.get(id);
            List<Range> lacking = source == null ? List.of() : known.missing(source.known());
            if (!lacking.isEmpty()) offered.put(id, new Line(id, lacking));
        });
        offered.keySet().removeIf(source -> source < digest.low() || source > digest.high());
        if (offered.isEmpty()) return;
        for (Digest offer : digests(false, true, false, List.copyOf(offered.values()))) send(to, offer);
    }

    private void request(Address from, List<Line> offered) {
        long sinceNanos = nowNanos - requestedNanos;
        if (sinceNanos >= settings.intervalNanos()) { // after one to two periods, missing rumors may be requested again
            requestedBefore = sinceNanos < 2 * settings.intervalNanos() ? requested : new HashMap<>();
            requested = new HashMap<>();
            requestedNanos = nowNanos;
        }
        List<Line> wanted = new ArrayList<>();
        boolean restores = heldBytes < MAX_HELD_BYTES / 2; // there is room for rumors that expired here too early
        for (Line line : offered) {
            Source known = sources.get(line.source());
            if (line.source() == self
                    && (known == null || !known.seen.missing(line.ranges()).isEmpty())) continue;
            List<Range> lacking = line.ranges();
            if (known != null) lacking = (restores ? known.stored : known.seen).missing(lacking);
            lacking = unrequested(line.source(), lacking);
            if (lacking.isEmpty()) continue;
            Ranges asked = requested.computeIfAbsent(line.source(), source -> new Ranges());
            for (Range range : lacking) asked.add(range);
            wanted.add(new Line(line.source(), lacking));
        }
        for (List<Line> part : split(wanted, Digest.OVERHEAD_BYTES)) send(from, new Request(part));
    }

    /** The copies that a peer has requested. It may request any number, so they end soon after the budget does. */
    private List<Copy> copies(List<Line> wanted) {
        List<Copy> copies = new ArrayList<>();
        long bytes = 0;
        for (Line line : wanted) {
            Source source = sources.get(line.source());
            if (source == null) continue;
            for (Range range : line.ranges())
                for (Held held :
                        source.held.subMap(range.first(), range.last() + 1).values()) {
                    if (bytes >= budgetBytes + datagramBytes) return copies;
                    copies.add(held.copy.after(Math.max(0, nowMillis() - held.bornMillis), held.copy.hops()));
                    bytes += copies.getLast().sizeBytes();
                }
        }
        return copies;
    }

    // Messages beyond the budget are dropped. The peer requests the rumors from another node, or from this one in a
    // later period. So the load is bounded and no queue grows.
    private void send(Address to, RumorMessage message) {
        if (budgetBytes <= 0) return;
        int size = message.sizeBytes();
        budgetBytes -= size;
        effects.add(new Effect.Send<>(to, message, size > datagramBytes));
    }

    /** Compares all sources with a peer whose digest differs. Useless comparisons become rarer. */
    private void compare(Address peer) {
        boolean isFruitless = deliveries == deliveriesWhenCompared;
        long waitNanos = settings.intervalNanos() << (isFruitless ? fruitless : 0);
        // While a rumor spreads, digests differ for that reason alone.
        if (isSpreading()) waitNanos = Math.max(waitNanos, hotNanos());
        if (nowNanos - comparedNanos < waitNanos) return;
        fruitless = isFruitless ? Math.min(fruitless + 1, MAX_FRUITLESS) : 0;
        deliveriesWhenCompared = deliveries;
        comparedNanos = nowNanos;
        exchange(List.of(peer), lines(Long.MAX_VALUE), true);
    }
}
