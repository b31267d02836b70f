package dev.grapevine.sim.replay;

import dev.grapevine.core.Address;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Estimates the clock offsets between recorded nodes by matching sent and received datagrams on content, source and
 * destination. A datagram cannot arrive before it was sent, so the fastest one in each direction bounds the offset, and
 * the midpoint is off by at most half that round trip (Cristian 1989). Clock drift is assumed to be zero.
 */
final class ClockAlignment {
    /** A datagram seen at both ends; each timestamp is on that node's own clock. */
    record Match(int from, long sentNanos, int to, long receivedNanos) {}

    private record Key(int from, int to, long hash) {}

    final List<Match> matches = new ArrayList<>();
    /** Per node, the offset from its own clock to cluster time, which starts with the first node. */
    final long[] offsetNanos;
    /** Per node, the maximum error of the offset; {@link Long#MAX_VALUE} if only the wall clock is known. */
    final long[] uncertaintyNanos;

    ClockAlignment(List<NodeLog> nodes) {
        int count = nodes.size();
        offsetNanos = new long[count];
        uncertaintyNanos = new long[count];
        long[][] fastest = match(nodes);
        propagateOffsets(nodes, fastest);
        long first = Arrays.stream(offsetNanos).min().orElseThrow();
        for (int i = 0; i < count; i++) offsetNanos[i] -= first;
    }

    /**
     * Matches sent with received datagrams. Returns the minimum timestamp difference for each ordered pair of nodes.
     */
    private long[][] match(List<NodeLog> nodes) {
        Map<Address, Integer> byAddress = new HashMap<>(); // looked up, never iterated
        for (int i = 0; i < nodes.size(); i++)
            byAddress.put(nodes.get(i).settings.address(), i);
        Map<Key, ArrayDeque<NodeLog.Datagram>> sent = new HashMap<>();
        Map<Key, Integer> sendCounts = new HashMap<>();
        for (int from = 0; from < nodes.size(); from++)
            for (NodeLog.Datagram datagram : nodes.get(from).sent) {
                Integer to = byAddress.get(datagram.peer());
                if (to == null) continue;
                Key key = new Key(from, to, datagram.hash());
                sent.computeIfAbsent(key, absent -> new ArrayDeque<>()).add(datagram);
                sendCounts.merge(key, 1, Integer::sum);
            }
        long[][] fastest = new long[nodes.size()][nodes.size()];
        for (long[] row : fastest) Arrays.fill(row, Long.MAX_VALUE);
        for (int to = 0; to < nodes.size(); to++)
            for (NodeLog.Datagram datagram : nodes.get(to).received) {
                Integer from = byAddress.get(datagram.peer());
                if (from == null) continue;
                Key key = new Key(from, to, datagram.hash());
                ArrayDeque<NodeLog.Datagram> unmatched = sent.get(key);
                NodeLog.Datagram original =
                        unmatched == null ? null : unmatched.poll(); // identical datagrams are matched in order
                if (original == null) continue;
                matches.add(new Match(from, original.atNanos(), to, datagram.atNanos()));
                // If one of several identical datagrams is lost, the next is mismatched, so only unique datagrams are
                // used for timing.
                if (sendCounts.getOrDefault(key, 0) == 1)
                    fastest[from][to] = Math.min(fastest[from][to], datagram.atNanos() - original.atNanos());
            }
        return fastest;
    }

    /**
     * Propagates offsets along a minimum spanning tree of the uncertainties (Prim). A node without matches falls back
     * to its wall clock.
     */
    private void propagateOffsets(List<NodeLog> nodes, long[][] fastest) {
        int count = nodes.size();
        boolean[] aligned = new boolean[count];
        aligned[0] = true;
        for (int round = 1; round < count; round++) {
            int from = -1;
            int to = -1;
            long minUncertainty = Long.MAX_VALUE;
            for (int a = 0; a < count; a++)
                for (int b = 0; b < count; b++) {
                    if (!aligned[a] || aligned[b]) continue;
                    if (fastest[a][b] == Long.MAX_VALUE || fastest[b][a] == Long.MAX_VALUE) continue;
                    long uncertainty = Math.abs(fastest[a][b] + fastest[b][a]) / 2;
                    if (uncertainty >= minUncertainty) continue;
                    minUncertainty = uncertainty;
                    from = a;
                    to = b;
                }
            if (to >= 0) {
                offsetNanos[to] = offsetNanos[from] + (fastest[to][from] - fastest[from][to]) / 2;
                uncertaintyNanos[to] = uncertaintyNanos[from] + minUncertainty;
            } else {
                to = 0;
                while (aligned[to]) to++;
                long millis = nodes.get(to).startEpochMillis - nodes.getFirst().startEpochMillis;
                offsetNanos[to] = offsetNanos[0] + millis * 1_000_000;
                uncertaintyNanos[to] = Long.MAX_VALUE;
            }
            aligned[to] = true;
        }
    }
}
