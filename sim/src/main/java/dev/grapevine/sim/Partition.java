package dev.grapevine.sim;

import java.util.BitSet;

/** A fault that stops packets between some hosts. */
public sealed interface Partition {
    /** The traffic that a cut stops. */
    enum Scope {
        /** Datagrams and streams. */
        ALL,
        /** Datagrams only: a firewall that forgot UDP. */
        UDP,
        /** Streams only. */
        TCP
    }

    /** Whether a packet from host {@code from} to host {@code to} is stopped at {@code nowNanos}. */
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

    /** Nothing passes from the first set to the second; the other direction is open. */
    record OneWay(BitSet senders, BitSet receivers) implements Partition {
        @Override
        public boolean blocks(int from, int to, long nowNanos) {
            return senders.get(from) && receivers.get(to);
        }
    }

    /**
     * Arranges {@code hosts} hosts in a ring, where each reaches only those at most {@code reach} places away. So no
     * two neighbours see the same members.
     */
    record Ring(int hosts, int reach) implements Partition {
        public Ring {
            if (hosts < 1 || reach < 1)
                throw new IllegalArgumentException("a ring of " + hosts + " with reach " + reach);
        }

        @Override
        public boolean blocks(int from, int to, long nowNanos) {
            int distance = Math.abs(from - to) % hosts;
            return Math.min(distance, hosts - distance) > reach;
        }
    }

    /**
     * A cut that comes and goes: active for {@code onNanos}, inactive for {@code offNanos}, from {@code sinceNanos} on
     * (Rapid's flip-flop is 20 s and 20 s).
     */
    record FlipFlop(Partition cut, long sinceNanos, long onNanos, long offNanos) implements Partition {
        public FlipFlop {
            if (onNanos <= 0 || offNanos <= 0)
                throw new IllegalArgumentException("a flip-flop of " + onNanos + " and " + offNanos + " ns");
        }

        @Override
        public boolean blocks(int from, int to, long nowNanos) {
            return (nowNanos - sinceNanos) % (onNanos + offNanos) < onNanos && cut.blocks(from, to, nowNanos);
        }
    }

    /**
     * A cut that splits the first {@code hosts} hosts into {@code parts} groups of neighbours, of nearly the same size.
     */
    static Groups split(int hosts, int parts) {
        if (parts < 1 || parts > hosts) throw new IllegalArgumentException(hosts + " hosts in " + parts + " parts");
        int[] groupOf = new int[hosts];
        for (int i = 0; i < hosts; i++) groupOf[i] = (int) ((long) i * parts / hosts);
        return new Groups(groupOf);
    }

    /** A cut between {@code hosts} and all others, in both directions. Hosts on one side still reach each other. */
    static Groups isolate(BitSet isolated) {
        int[] groupOf = new int[isolated.length()];
        for (int i = isolated.nextSetBit(0); i >= 0; i = isolated.nextSetBit(i + 1)) groupOf[i] = 1;
        return new Groups(groupOf);
    }
}
