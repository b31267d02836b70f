package dev.grapevine.sim;

import dev.grapevine.core.Address;
import dev.grapevine.sim.internal.Rng;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The simulated network: links, partitions and DNS records. A change applies to packets sent after it. */
public final class Network {
    private record Block(Partition paths, Partition.Scope scope) {}

    private record MtuLimit(Partition paths, int bytes) {}

    private Link link = Link.LAN;
    private final Map<Long, Link> linkOverrides = new HashMap<>(); // looked up, never iterated
    private final List<Block> blocks = new ArrayList<>();
    private final List<MtuLimit> mtuLimits = new ArrayList<>();
    private final Set<Long> inBurst = new HashSet<>(); // looked up, never iterated
    private final Map<String, List<Address>> dnsRecords = new HashMap<>(); // looked up, never iterated
    private long resolveNanos = 1_000_000;

    Network() {}

    /** Sets the default link. */
    public Network link(Link link) {
        this.link = link;
        return this;
    }

    /** Returns the default link. */
    public Link link() {
        return link;
    }

    /** Sets the link from one host to another, in that direction only. */
    public Network link(Host from, Host to, Link link) {
        linkOverrides.put(pair(from.index, to.index), link);
        return this;
    }

    /** Starts a partition, which lasts until {@link #heal(Partition)}. */
    public Network partition(Partition partition) {
        return partition(partition, Partition.Scope.ALL);
    }

    /** Starts a partition that affects only the given transports. */
    public Network partition(Partition partition, Partition.Scope scope) {
        blocks.add(new Block(partition, scope));
        return this;
    }

    /**
     * Drops larger datagrams on the paths that {@code paths} would block, until {@link #heal(Partition)}. TCP adapts its
     * segment size and is not affected.
     *
     * @param bytes the largest UDP payload that passes, {@code 64..65507}
     */
    public Network limitMtu(Partition paths, int bytes) {
        if (bytes < 64 || bytes > 65_507) throw new IllegalArgumentException("bytes must be in 64..65507: " + bytes);
        mtuLimits.add(new MtuLimit(paths, bytes));
        return this;
    }

    /** Heals the partition or MTU limit that was started with this very object. */
    @SuppressWarnings("ReferenceEquality") // equal partitions are separate faults, which end at different times
    public Network heal(Partition partition) {
        blocks.removeIf(block -> block.paths() == partition);
        mtuLimits.removeIf(limit -> limit.paths() == partition);
        return this;
    }

    /** Heals all partitions and MTU limits. */
    public Network heal() {
        blocks.clear();
        mtuLimits.clear();
        return this;
    }

    /** Sets the addresses that a host name resolves to. An empty list makes the name unknown. */
    public Network setDnsRecord(String host, List<Address> addresses) {
        dnsRecords.put(host, List.copyOf(addresses));
        return this;
    }

    /** Sets the latency of DNS lookups, in nanoseconds. */
    public Network resolveNanos(long nanos) {
        if (nanos < 0) throw new IllegalArgumentException("resolveNanos must not be negative: " + nanos);
        resolveNanos = nanos;
        return this;
    }

    /** Returns whether any partition is in effect. */
    public boolean isPartitioned() {
        return !blocks.isEmpty();
    }

    /** Returns whether a UDP datagram, or a TCP segment if {@code datagram} is false, can pass at the given time. */
    public boolean isReachable(Host from, Host to, boolean datagram, long nowNanos) {
        for (int i = 0; i < blocks.size(); i++) {
            Block block = blocks.get(i);
            boolean applies =
                    block.scope() == Partition.Scope.ALL || datagram == (block.scope() == Partition.Scope.UDP);
            if (applies && block.paths().blocks(from.index, to.index, nowNanos)) return false;
        }
        return true;
    }

    /** Returns the largest UDP payload that passes from one host to another at the given time. */
    public int mtuBytes(Host from, Host to, long nowNanos) {
        int bytes = linkBetween(from, to).mtuBytes();
        for (int i = 0; i < mtuLimits.size(); i++) {
            MtuLimit limit = mtuLimits.get(i);
            if (limit.paths().blocks(from.index, to.index, nowNanos)) bytes = Math.min(bytes, limit.bytes());
        }
        return bytes;
    }

    /** Returns whether a TCP segment is answered with a reset. One that is also dropped on its way is not. */
    boolean rejectsTcp(Host from, Host to, long nowNanos) {
        boolean rejected = false;
        for (Block block : blocks) {
            if (block.scope() == Partition.Scope.UDP || !block.paths().blocks(from.index, to.index, nowNanos)) continue;
            if (block.scope() != Partition.Scope.TCP_REJECTED) return false;
            rejected = true;
        }
        return rejected;
    }

    long resolveNanos() {
        return resolveNanos;
    }

    List<Address> addressesOf(String host, int port) {
        Address literal = Address.parse(host, port);
        if (literal != null) return List.of(literal);
        List<Address> addresses = dnsRecords.getOrDefault(host, List.of());
        List<Address> withPort = new ArrayList<>(addresses.size());
        for (Address address : addresses) withPort.add(address.port() == 0 ? address.withPort(port) : address);
        return withPort;
    }

    Link linkBetween(Host from, Host to) {
        if (linkOverrides.isEmpty()) return link;
        Link override = linkOverrides.get(pair(from.index, to.index));
        return override == null ? link : override;
    }

    /** Samples whether a packet is lost on the link, at the sender or at the receiver. */
    boolean loses(Link link, Host from, Host to) {
        return loses(link.loss(), from, to, 0)
                || loses(from.outboundLoss, from, to, 1)
                || loses(to.inboundLoss, from, to, 2);
    }

    private boolean loses(Loss loss, Host from, Host to, int stage) {
        return switch (loss) {
            case Loss.Independent(double probability) -> Rng.bernoulli(probability, from.linkRandom);
            case Loss.Bursty bursty -> losesInBursts(bursty, from, (pair(from.index, to.index) << 2) + stage);
        };
    }

    private boolean losesInBursts(Loss.Bursty loss, Host from, long key) {
        boolean bad = inBurst.contains(key);
        if (Rng.bernoulli(bad ? loss.toGood() : loss.toBad(), from.linkRandom)) {
            bad = !bad;
            if (bad) inBurst.add(key);
            else inBurst.remove(key);
        }
        return Rng.bernoulli(bad ? loss.lossBad() : loss.lossGood(), from.linkRandom);
    }

    private static long pair(int from, int to) {
        return (long) from << 30 | to;
    }
}
