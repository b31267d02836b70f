package dev.grapevine.inspect.serf;

import static dev.grapevine.inspect.MemberNames.abbreviate;

import dev.grapevine.inspect.Condition;
import dev.grapevine.inspect.Responses;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;

/**
 * Tests whether the members reach each other over TCP, which carries joins and anti-entropy. Their state does not show that,
 * and no message makes a member connect to another. So this advances the Lamport clock of joins and leaves on each member to a
 * value of its own, its mark. Only a push/pull copies a clock exactly, so a member with another's mark proves an exchange.
 * These exchanges must connect all members, since each side of a firewall has its own.
 * Unlike the clocks of events and queries, this one may differ between members by any amount without a message being dropped.
 */
final class SerfTcpProbe {
    private static final Duration LONGEST_INTERVAL = Duration.ofMinutes(1); // of push/pulls, in the WAN profile
    private static final int UNSCALED_MEMBERS = 32; // memberlist adds an interval for each doubling beyond
    private static final int MIN_STEP = 50; // far enough that joins and leaves do not turn one mark into another
    private static final long MAX_CLOCK = Long.MAX_VALUE / 2;

    /** @param holders the member, and those that have shown its value since */
    private record Mark(String member, long setNanos, Set<String> holders) {}

    private final SerfClient client;
    private final boolean isEnabled;
    private final Map<Long, Mark> marks = new HashMap<>(); // by value
    private final Map<String, Long> provenSinceNanos = new HashMap<>(); // it has had an exchange since then
    private final long startNanos = System.nanoTime();
    private boolean isWaiting;

    SerfTcpProbe(SerfClient client, boolean isEnabled) {
        this.client = client;
        this.isEnabled = isEnabled;
    }

    /** Returns whether the first result is still to come. */
    boolean isWaiting() {
        return isWaiting;
    }

    /** @param responses the state of each member that responded, by name */
    Condition test(Map<String, InetSocketAddress> alive, Map<String, SerfState> responses) throws InterruptedException {
        Condition.Builder tcp = new Condition.Builder("tcp", "the nodes reach each other over TCP");
        Map<String, Long> clocks = new TreeMap<>();
        responses.forEach((name, state) -> {
            if (alive.containsKey(name)) clocks.put(name, state.clock());
        });
        isWaiting = false;
        if (alive.size() == 1) tcp.verified("only one node is alive");
        else if (!isEnabled) tcp.notObserved("TCP between the nodes was not tested: use --probe-tcp or --ignore tcp");
        else if (clocks.values().stream().anyMatch(clock -> clock <= 0 || clock > MAX_CLOCK))
            tcp.notObserved("TCP between the nodes cannot be tested without Serf's Lamport clock");
        else probe(alive, clocks, tcp);
        return tcp.build();
    }

    private void probe(Map<String, InetSocketAddress> alive, Map<String, Long> clocks, Condition.Builder tcp)
            throws InterruptedException {
        long now = System.nanoTime();
        Duration limit = limit(alive.size());
        collectProofs(clocks, now - 2 * limit.toNanos());
        List<String> cutOff = new ArrayList<>();
        List<String> pending = new ArrayList<>();
        List<String> due = new ArrayList<>();
        Set<String> connected = largestGroup(clocks.keySet());
        clocks.forEach((name, clock) -> {
            Mark mark = marks.get(clock);
            Long proven = connected.contains(name) ? provenSinceNanos.get(name) : null;
            boolean isUnderTest = mark != null && (mark.holders().size() == 1 || !connected.contains(name));
            if (isUnderTest && isOverdue(Objects.requireNonNull(mark), now, limit)) cutOff.add(name);
            else if (proven == null) pending.add(name);
            else tcp.verified("exchanges of state connect all nodes that were asked");
            if (!isUnderTest && (proven == null || now - proven > limit.toNanos())) due.add(name);
        });
        mark(due, alive, clocks);
        if (!cutOff.isEmpty())
            tcp.degraded("no other node has exchanged its state with " + abbreviate(cutOff) + " over TCP for "
                    + limit.toSeconds() + " s, so joins may fail and lost gossip is not repaired: check the firewall");
        if (!pending.isEmpty()) tcp.notObserved("waiting for the next push/pull of " + abbreviate(pending));
        isWaiting = !pending.isEmpty() && now - startNanos < 3 * limit.toNanos();
    }

    /** A group gets twice the time, since its members may pick only each other by chance: four nodes once in 2,000 limits. */
    private static boolean isOverdue(Mark mark, long nowNanos, Duration limit) {
        return nowNanos - mark.setNanos() > (mark.holders().size() == 1 ? 1 : 2) * limit.toNanos();
    }

    /** Returns the time in which each member starts at least two push/pulls. */
    private static Duration limit(int members) {
        int intervals = 1;
        for (long size = UNSCALED_MEMBERS; size < members; size *= 2) intervals++;
        return LONGEST_INTERVAL.multipliedBy(2L * intervals);
    }

    private void collectProofs(Map<String, Long> clocks, long expiredNanos) {
        clocks.forEach((name, clock) -> {
            Mark mark = marks.get(clock);
            if (mark == null || mark.member().equals(name)) return;
            mark.holders().add(name);
            for (String member : List.of(name, mark.member()))
                provenSinceNanos.merge(member, mark.setNanos(), (one, other) -> one - other > 0 ? one : other);
        });
        marks.entrySet()
                .removeIf(
                        mark -> mark.getValue().setNanos() - expiredNanos < 0 && !clocks.containsValue(mark.getKey()));
        provenSinceNanos.values().removeIf(proven -> proven - expiredNanos < 0);
    }

    /** Returns the largest group of these members that exchanges have connected, directly or through others. */
    private Set<String> largestGroup(Set<String> members) {
        Map<String, List<Mark>> unvisited = new HashMap<>(); // the marks that each member has held
        for (Mark mark : marks.values())
            for (String holder : mark.holders())
                unvisited.computeIfAbsent(holder, name -> new ArrayList<>()).add(mark);
        Set<String> largest = Set.of();
        for (String first : members) {
            Set<String> group = new HashSet<>();
            for (Deque<String> queue = new ArrayDeque<>(List.of(first)); !queue.isEmpty(); ) {
                String name = queue.remove();
                List<Mark> held = unvisited.remove(name);
                if (held == null) continue;
                if (members.contains(name)) group.add(name);
                for (Mark mark : held) queue.addAll(mark.holders());
            }
            if (group.size() > largest.size()) largest = group;
        }
        return largest;
    }

    /** The steps are random, so that two inspectors do not take each other's marks for their own. */
    private void mark(List<String> members, Map<String, InetSocketAddress> alive, Map<String, Long> clocks)
            throws InterruptedException {
        long value =
                Stream.concat(clocks.values().stream(), marks.keySet().stream()).reduce(0L, Math::max);
        Map<String, Long> values = new TreeMap<>();
        for (String name : members) {
            value += ThreadLocalRandom.current().nextInt(MIN_STEP, 2 * MIN_STEP);
            values.put(name, value);
            marks.put(value, new Mark(name, System.nanoTime(), new HashSet<>(Set.of(name))));
        }
        // A member that has missed its mark gets another at the next poll.
        Responses.of(values, (name, clock) -> client.advanceClock(Objects.requireNonNull(alive.get(name)), clock));
    }
}
