package dev.grapevine.sim;

import dev.grapevine.core.Address;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The simulated network: links, partitions and DNS records. A change applies to packets sent after it. */
public final class Network {
    private Link link = Link.LAN;
    private final Map<Long, Link> linkOverrides = new HashMap<>(); // looked up, never iterated
    private final List<Partition> partitions = new ArrayList<>();
    private final List<Partition.Scope> scopes = new ArrayList<>();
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
        partitions.add(partition);
        scopes.add(scope);
        return this;
    }

    /** Heals a partition. */
    public Network heal(Partition partition) {
        for (int i = partitions.size() - 1; i >= 0; i--) {
            if (!partitions.get(i).equals(partition)) continue;
            partitions.remove(i);
            scopes.remove(i);
        }
        return this;
    }

    /** Heals all partitions. */
    public Network heal() {
        partitions.clear();
        scopes.clear();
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
        return !partitions.isEmpty();
    }

    /** Returns whether a UDP datagram, or a TCP segment if {@code datagram} is false, can pass at the given time. */
    public boolean isReachable(Host from, Host to, boolean datagram, long nowNanos) {
        for (int i = 0; i < partitions.size(); i++) {
            Partition.Scope scope = scopes.get(i);
            if (scope == (datagram ? Partition.Scope.TCP : Partition.Scope.UDP)) continue;
            if (partitions.get(i).blocks(from.index, to.index, nowNanos)) return false;
        }
        return true;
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
