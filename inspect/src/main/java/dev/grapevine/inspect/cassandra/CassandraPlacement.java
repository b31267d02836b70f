package dev.grapevine.inspect.cassandra;

import dev.grapevine.cassandra.Endpoint;
import dev.grapevine.cassandra.Liveness;
import dev.grapevine.cassandra.Partitioner;
import dev.grapevine.cassandra.TokenRing;
import dev.grapevine.core.Address;
import dev.grapevine.inspect.cassandra.CqlConnection.Consistency;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/** Chooses the tokens and keys that lead a request to certain replicas. Thread-safe. */
final class CassandraPlacement {
    private record Scope(CassandraReplication replication, String dataCenter) {}

    private final List<Endpoint> owners;
    private final List<Endpoint> absent;
    private final TokenRing ring;
    private final Map<Scope, Set<BigInteger>> tokens = new ConcurrentHashMap<>();

    CassandraPlacement(List<Endpoint> endpoints) {
        owners = endpoints.stream().filter(Endpoint::isInRing).toList();
        absent = owners.stream().filter(node -> node.liveness() != Liveness.UP).toList();
        ring = new TokenRing(owners);
    }

    boolean allOwnersAreUp() {
        return absent.isEmpty();
    }

    /** Returns whether the ring has as many nodes as the keyspace wants replicas. */
    boolean satisfies(CassandraReplication replication) {
        return replication.replicas(ring, BigInteger.ZERO).size() == replication.factor();
    }

    /** Returns a token of every node, and one of the range that lacks the most replicas for this data center's quorum. */
    Set<BigInteger> tokens(CassandraReplication replication, String dataCenter) {
        return tokens.computeIfAbsent(new Scope(replication, dataCenter), scope -> {
            Set<BigInteger> chosen = new TreeSet<>();
            for (Endpoint owner : owners) chosen.add(owner.tokens().getFirst());
            List<Endpoint> missed = absent.stream()
                    .filter(node -> replication.quorum(dataCenter) == Consistency.QUORUM
                            || node.dataCenter().equals(dataCenter))
                    .toList();
            Set<Address> addresses = missed.stream().map(Endpoint::address).collect(Collectors.toSet());
            missed.stream()
                    .flatMap(node -> node.tokens().stream())
                    .max(Comparator.comparingLong(token -> replication.replicas(ring, token).stream()
                            .filter(addresses::contains)
                            .count()))
                    .ifPresent(chosen::add);
            return chosen;
        });
    }

    /** Returns a key whose primary replica is this node; empty if it owns less than about a millionth of the ring. */
    Optional<UUID> keyOf(Endpoint node, Partitioner partitioner) {
        NavigableSet<BigInteger> all = new TreeSet<>();
        for (Endpoint owner : owners) all.addAll(owner.tokens());
        Set<BigInteger> own = Set.copyOf(node.tokens());
        for (long i = 0; i < 1_000_000; i++) {
            BigInteger token =
                    partitioner.token(ByteBuffer.allocate(16).putLong(8, i).array());
            if (own.contains(Objects.requireNonNullElse(all.ceiling(token), all.first())))
                return Optional.of(new UUID(0, i));
        }
        return Optional.empty();
    }
}
