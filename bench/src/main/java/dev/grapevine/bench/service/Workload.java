package dev.grapevine.bench.service;

import static dev.grapevine.bench.library.Library.HAZELCAST;
import static dev.grapevine.bench.library.Library.INFINISPAN;
import static dev.grapevine.bench.library.Library.JGROUPS;
import static dev.grapevine.bench.library.Library.REDIS;
import static dev.grapevine.bench.library.Library.REDISSON;

import dev.grapevine.bench.library.Library;
import dev.grapevine.bench.results.Scenario;
import java.util.List;
import java.util.Locale;

/** What the members of a cluster do. One workload gives the figures of one or more {@linkplain Row rows}. */
enum Workload {
    MAP_SIZE(Kind.READ, 1, 1, 0, INFINISPAN, HAZELCAST),
    MAP_PASS(Kind.READ, 1, 1, 0, INFINISPAN, HAZELCAST),
    SET_PASS(Kind.READ, 1, 1, 0, INFINISPAN, HAZELCAST),
    JSON_GET(Kind.READ, 1, 1, 0, INFINISPAN, HAZELCAST),
    EXPIRING(Kind.BURST, 3, 1, 0, INFINISPAN, HAZELCAST),
    PUT_DELETE(Kind.BURST, 3, 1, 0, INFINISPAN, HAZELCAST),
    EXPIRING_HEAP(Kind.HEAP, 1, 1, 0, INFINISPAN, HAZELCAST),
    RPC(Kind.CALLS, 1, 1, 100, JGROUPS, HAZELCAST),
    RPC_TLS(Kind.CALLS, 1, 1, 100, JGROUPS),
    RPC_BUSY(Kind.CALLS, 1, 1, 100, JGROUPS, HAZELCAST),
    FLUSH_1(Kind.CALLS, 1, 1, 0, REDIS),
    FLUSH_16(Kind.CALLS, 1, 16, 0, REDIS),
    ONE_LOCK(Kind.CALLS, 3, 4, 0, HAZELCAST, REDISSON),
    DISTINCT_LOCKS(Kind.CALLS, 3, 4, 600, HAZELCAST, REDISSON),
    CRASHED_HOLDER(Kind.CRASH, 1, 1, 0, HAZELCAST),
    ACKNOWLEDGED_WRITES(Kind.CALLS, 3, 4, 600, INFINISPAN, HAZELCAST),
    LISTENERS_3(Kind.SPREAD, 3, 1, 300, INFINISPAN, HAZELCAST),
    LISTENERS_8(Kind.SPREAD, 8, 1, 300, INFINISPAN, HAZELCAST);

    /** How a workload is measured. */
    enum Kind {
        /** One member reads what another has written. */
        READ(Phase.WARM),
        /** Callers wait for each operation. */
        CALLS(Phase.COLD, Phase.WARM),
        /** The listeners of the other members time each write. */
        SPREAD(Phase.COLD, Phase.WARM),
        /** All members write as fast as they can, and then come to rest. */
        BURST(Phase.COLD),
        HEAP(Phase.COLD),
        CRASH(Phase.COLD);

        final List<Phase> phases;

        Kind(Phase... phases) {
            this.phases = List.of(phases);
        }
    }

    final Kind kind;
    final int actors;
    final int threads;
    final int perSecond;

    final List<Library> peers;

    /**
     * @param actors how many members do the work
     * @param threads on each of them
     * @param perSecond the operations of all threads together; 0 for as many as possible
     * @param peers the other libraries that offer it
     */
    Workload(Kind kind, int actors, int threads, int perSecond, Library... peers) {
        this.kind = kind;
        this.actors = actors;
        this.threads = threads;
        this.perSecond = perSecond;
        this.peers = List.of(peers);
    }

    int members() {
        return Math.max(3, actors);
    }

    boolean runsOn(Library library) {
        return library == Library.GRAPEVINE || peers.contains(library);
    }

    /** Returns the way in which this workload uses a library. */
    Library variantOf(Library library) {
        if (this == RPC_TLS) return library == JGROUPS ? Library.JGROUPS_TLS : Library.TLS;
        return peers.contains(REDIS) && library == Library.GRAPEVINE ? Library.PERSISTENT : library;
    }

    Scenario scenario(Phase phase) {
        return new Scenario(name().toLowerCase(Locale.ROOT).replace('_', '-') + ", " + phase, members(), 0, perSecond);
    }
}
