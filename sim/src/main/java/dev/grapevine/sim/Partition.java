package dev.grapevine.sim;

import java.util.BitSet;

/** A network partition: a fault that blocks packets between some hosts. */
public sealed interface Partition {
    /** The transports that a partition affects. */
    enum Scope {
        /** UDP and TCP. */
        ALL,
        /** UDP only, as with a firewall that opens only the TCP port. */
        UDP,
        /** TCP only; segments are dropped, so connections time out. */
        TCP,
        /** TCP only; a firewall answers each segment with a reset, so connections fail at once. */
        TCP_REJECTED
    }

    /** Returns whether a packet from host {@code from} to host {@code to} is blocked at {@code nowNanos}. */
    boolean blocks(int from, int to, long nowNanos);

    /** Hosts reach only their own group; a host beyond the array is in group 0. */
    record Groups(int[] groupOf) implements Partition {
        @Override
        public boolean blocks(int from, int to, long nowNanos) {
            return group(from) != group(to);
        }

        private int group(int host) {
            return host < groupOf.length ? groupOf[host] : 0;
        }
    }

    /** An asymmetric partition: blocks packets from {@code senders} to {@code receivers}, but not the reverse. */
    record OneWay(BitSet senders, BitSet receivers) implements Partition {
        @Override
        public boolean blocks(int from, int to, long nowNanos) {
            return senders.get(from) && receivers.get(to);
        }
    }

    /** Blocks all packets to and from these hosts, also between them, like a firewall on each. */
    record Around(BitSet hosts) implements Partition {
        @Override
        public boolean blocks(int from, int to, long nowNanos) {
            return hosts.get(from) || hosts.get(to);
        }
    }

    /** Blocks packets between any two hosts, including hosts that are added later. */
    record Everywhere() implements Partition {
        @Override
        public boolean blocks(int from, int to, long nowNanos) {
            return true;
        }
    }

    /** Blocks packets between two hosts, in both directions. Both still reach all others. */
    record Pair(int first, int second) implements Partition {
        @Override
        public boolean blocks(int from, int to, long nowNanos) {
            return from == first && to == second || from == second && to == first;
        }
    }

    /**
     * Arranges the hosts in a ring in which each reaches only those at most {@code reach} positions away, so that no
     * two neighbors can reach the same set of members.
     */
    record Ring(int hosts, int reach) implements Partition {
        public Ring {
            if (hosts < 1 || reach < 1)
                throw new IllegalArgumentException("hosts and reach must be positive: " + hosts + ", " + reach);
        }

        @Override
        public boolean blocks(int from, int to, long nowNanos) {
            int distance = Math.abs(from - to) % hosts;
            return Math.min(distance, hosts - distance) > reach;
        }
    }

    /**
     * A flapping partition: starting at {@code sinceNanos}, it is active for {@code onNanos} and then inactive for
     * {@code offNanos}. Rapid's flip-flop experiment uses 20 s for both.
     */
    record FlipFlop(Partition partition, long sinceNanos, long onNanos, long offNanos) implements Partition {
        public FlipFlop {
            if (onNanos <= 0 || offNanos <= 0)
                throw new IllegalArgumentException(
                        "onNanos and offNanos must be positive: " + onNanos + ", " + offNanos);
        }

        @Override
        public boolean blocks(int from, int to, long nowNanos) {
            return (nowNanos - sinceNanos) % (onNanos + offNanos) < onNanos && partition.blocks(from, to, nowNanos);
        }
    }

    /** Splits the first {@code hosts} hosts into {@code parts} contiguous groups of nearly equal size. */
    static Groups split(int hosts, int parts) {
        if (parts < 1 || parts > hosts)
            throw new IllegalArgumentException("parts must be in 1.." + hosts + ": " + parts);
        int[] groupOf = new int[hosts];
        for (int i = 0; i < hosts; i++) groupOf[i] = (int) ((long) i * parts / hosts);
        return new Groups(groupOf);
    }

    /** Isolates the given hosts from all others, in both directions. Hosts on the same side still reach each other. */
    static Groups isolate(BitSet isolated) {
        int[] groupOf = new int[isolated.length()];
        for (int i = isolated.nextSetBit(0); i >= 0; i = isolated.nextSetBit(i + 1)) groupOf[i] = 1;
        return new Groups(groupOf);
    }
}
