package dev.grapevine.bench;

import dev.grapevine.bench.library.Library;
import dev.grapevine.bench.results.Figure;
import dev.grapevine.bench.results.Numbers;
import dev.grapevine.bench.results.Results;
import dev.grapevine.bench.results.Scenario;
import dev.grapevine.bench.results.Table;
import dev.grapevine.bench.service.ServiceSuite;
import java.util.List;
import java.util.stream.DoubleStream;
import java.util.stream.Stream;

/** The table that compares Grapevine with other systems. */
record AlternativesTable(Results membership, Results topics, Results state, Results service) {
    private static final int MEMBERS = 3;

    String table() {
        Scenario many = membership.scenarios().getFirst();
        return """
                | | Grapevine | JGroups | Hazelcast | memberlist | Consul |
                |---|---|---|---|---|---|
                | what it is | Java library, agent | Java library | Java data grid | Go library | servers and agents |
                | who decides membership | gossip | a coordinator | the oldest node | gossip | gossip; Raft for the catalog |
                | **choose it for** | jobs, locks and CRDTs without servers, simulation tests, evidence for failures \
                | agreed views, total order, IP multicast \
                | data larger than one heap, SQL, clients in other languages \
                | membership alone, without a JVM \
                | locks on servers, check-and-set, ACLs, a service mesh, several datacenters |
                | years in production | none | **many** | **many** | **many** | **many** |
                """
                + row("a killed node is seen by all, s", membership, many, Figure.DETECTION_SECONDS)
                + row("idle traffic per node, B/s", membership, many, Figure.IDLE_BYTES)
                + row("memory per node, KiB", membership, many, Figure.RESIDENT_KIB)
                + row("pub/sub, 1 KiB messages/s", topics, Scenario.of(MEMBERS, 1024), Figure.MESSAGES_PER_SECOND)
                + row(
                        "pub/sub, p99 latency, µs",
                        topics,
                        new Scenario(null, MEMBERS, 128, 1000),
                        Figure.P99_LATENCY_MICROS)
                + row("replicated map, writes/s", state, Scenario.of(MEMBERS, 32), Figure.WRITES_PER_SECOND)
                + row(
                        "a crashed holder's lock is free, s",
                        service,
                        ServiceSuite.CRASHED_HOLDER,
                        Figure.LOCK_FREE_SECONDS)
                + "\nA dash means not measured. The first three figures are from one run with %d nodes, the others are with %d.\n"
                        .formatted(many.members(), MEMBERS);
    }

    private static String row(String label, Results results, Scenario scenario, Figure figure) {
        Library jgroups = results.libraries().contains(Library.JGROUPS_UDP) ? Library.JGROUPS_UDP : Library.JGROUPS;
        List<Double> values = Stream.of(
                        Library.GRAPEVINE, jgroups, Library.HAZELCAST, Library.MEMBERLIST, Library.CONSUL)
                .map(library -> results.median(library, scenario, figure))
                .toList();
        DoubleStream known = values.stream().mapToDouble(Double::doubleValue).filter(Double::isFinite);
        double best = (figure.isHigherBetter() ? known.max() : known.min())
                .orElseThrow(() -> new IllegalStateException("no run has " + figure + " for " + scenario));
        return Table.line(
                label,
                values.stream()
                        .map(value -> value == best ? "**" + Numbers.brief(value) + "**" : Numbers.brief(value))
                        .toList());
    }
}
