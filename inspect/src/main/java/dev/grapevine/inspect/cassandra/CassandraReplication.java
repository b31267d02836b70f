package dev.grapevine.inspect.cassandra;

import dev.grapevine.cassandra.TokenRing;
import dev.grapevine.core.Address;
import dev.grapevine.inspect.cassandra.CqlConnection.Consistency;
import java.math.BigInteger;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Where a keyspace keeps its replicas, from its {@code replication} options. */
record CassandraReplication(Map<String, String> options) {
    private static final String SIMPLE_FACTOR = "replication_factor";

    /** Returns the factor of each data center, or the only one of {@code SimpleStrategy}. */
    private Map<String, Integer> factors() {
        Map<String, Integer> factors = new TreeMap<>();
        options.forEach((name, value) -> {
            String total = value.split("/", 2)[0]; // 3/1: one of three replicas is transient
            if (total.matches("\\d{1,9}")) factors.put(name, Integer.valueOf(total));
        });
        return factors;
    }

    int factor() {
        return factors().values().stream().mapToInt(Integer::intValue).sum();
    }

    List<Address> replicas(TokenRing ring, BigInteger token) {
        return options.containsKey(SIMPLE_FACTOR) ? ring.replicas(token, factor()) : ring.replicas(token, factors());
    }

    /** Returns the quorum that clients in this data center usually ask for. */
    Consistency quorum(String dataCenter) {
        return factors().getOrDefault(dataCenter, 0) > 0 ? Consistency.LOCAL_QUORUM : Consistency.QUORUM;
    }
}
