package dev.grapevine.sim.replay;

import dev.grapevine.core.Address;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Puts the recordings of several nodes on one time line, by matching datagrams: one that a node sent and one that
 * another received are the same if bytes, sender and receiver are equal. No clock is trusted. A datagram cannot arrive
 * before it was sent. So the fastest one from a to b and the fastest one back bound the difference of their clocks from
 * both sides, and the middle is off by at most half of that round trip (Cristian 1989). All clocks are assumed to run
 * equally fast.
 */
final class ClockAlignment {
    /** A datagram found at both ends; times are each node's own. */
    record Match(int from, long sentNanos, int to, long receivedNanos, int sizeBytes) {}

    private record Key(int from, int to, long hash) {}

    final List<Match> matches = new ArrayList<>();
    /** Added to a node's time, this gives the cluster's time, which starts with the first node. */
    final long[] offsetNanos;
    /** The largest error of that offset; {@link Long#MAX_VALUE} if only the wall clock is known. */
    final long[] uncertaintyNanos;

    ClockAlignment(List<NodeLog> nodes) {
        int count = nodes.size();
        offsetNanos = new long[count];
        uncertaintyNanos = new long[count];
        long[][] fastest = match(nodes);
        grow(nodes, fastest);
        long first = Long.MAX_VALUE;
        for (long offset : offsetNanos) first = Math.min(first, offset);
        for (int i = 0; i < count; i++) offsetNanos[i] -= first;
    }

    /** Matches sent with received datagrams. Returns the smallest time difference from each node to each. */
    private long[][] match(List<NodeLog> nodes) {
        Map<Address, Integer> byAddress = new HashMap<>(); // looked up, never iterated
        for (int i = 0; i < nodes.size(); i++)
            byAddress.put(nodes.get(i).settings.address(), i);
        Map<Key, ArrayDeque<NodeLog.Datagram>> sent = new HashMap<>();
        Map<Key, Integer> sentTimes = new HashMap<>();
        for (int from = 0; from < nodes.size(); from++)
            for (NodeLog.Datagram datagram : nodes.get(from).sent) {
                Integer to = byAddress.get(datagram.peer());
                if (to == null) continue;
                Key key = new Key(from, to, datagram.hash());
                sent.computeIfAbsent(key, none -> new ArrayDeque<>()).add(datagram);
                sentTimes.merge(key, 1, Integer::sum);
            }
        long[][] fastest = new long[nodes.size()][nodes.size()];
        for (long[] row : fastest) java.util.Arrays.fill(row, Long.MAX_VALUE);
        for (int to = 0; to < nodes.size(); to++)
            for (NodeLog.Datagram datagram : nodes.get(to).received) {
                Integer from = byAddress.get(datagram.peer());
                if (from == null) continue;
                Key key = new Key(from, to, datagram.hash());
                ArrayDeque<NodeLog.Datagram> waiting = sent.get(key);
                NodeLog.Datagram one = waiting == null ? null : waiting.poll(); // equal datagrams: in order
                if (one == null) continue;
                matches.add(new Match(from, one.atNanos(), to, datagram.atNanos(), datagram.sizeBytes()));
                // If one of several equal datagrams is lost, the next one is taken for it.
                // So only unique datagrams count for times.
                if (sentTimes.getOrDefault(key, 0) == 1)
                    fastest[from][to] = Math.min(fastest[from][to], datagram.atNanos() - one.atNanos());
            }
        return fastest;
    }

    /**
     * Starts from the first node and always adds the most certain pair (Prim's tree). A node without matches uses its
     * wall clock.
     */
    private void grow(List<NodeLog> nodes, long[][] fastest) {
        int count = nodes.size();
        boolean[] placed = new boolean[count];
        placed[0] = true;
        for (int round = 1; round < count; round++) {
            int from = -1;
            int to = -1;
            long surest = Long.MAX_VALUE;
            for (int a = 0; a < count; a++)
                for (int b = 0; b < count; b++) {
                    if (!placed[a] || placed[b]) continue;
                    if (fastest[a][b] == Long.MAX_VALUE || fastest[b][a] == Long.MAX_VALUE) continue;
                    long width = Math.abs(fastest[a][b] + fastest[b][a]) / 2;
                    if (width >= surest) continue;
                    surest = width;
                    from = a;
                    to = b;
                }
            if (to >= 0) {
                offsetNanos[to] = offsetNanos[from] + (fastest[to][from] - fastest[from][to]) / 2;
                uncertaintyNanos[to] = uncertaintyNanos[from] + surest;
            } else {
                to = 0;
                while (placed[to]) to++;
                long millis = nodes.get(to).startEpochMillis - nodes.getFirst().startEpochMillis;
                offsetNanos[to] = offsetNanos[0] + millis * 1_000_000;
                uncertaintyNanos[to] = Long.MAX_VALUE;
            }
            placed[to] = true;
        }
    }
}
