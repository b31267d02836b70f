package dev.grapevine.bench.app;

import dev.grapevine.bench.library.Library;
import dev.grapevine.bench.results.Scenario;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * An operation, and who runs it.
 *
 * @param number of threads, keys or rooms
 * @param actors how many of the three members do the work
 */
record Workload(String name, Operation operation, int number, int sizeBytes, int actors) {
    static final int MEMBERS = 3;

    enum Operation {
        CALL(Library.JGROUPS, Library.HAZELCAST),
        PUT(Library.INFINISPAN, Library.HAZELCAST),
        PUT_AWAITED(Library.INFINISPAN, Library.HAZELCAST),
        PUT_REPLICATED(Library.INFINISPAN, Library.HAZELCAST),
        INCREMENT(Library.HAZELCAST),
        PUBLISH(Library.HAZELCAST),
        LOCK(Library.HAZELCAST, Library.REDISSON),
        LIMIT(Library.HAZELCAST);

        /** The other libraries that offer it. */
        private final Set<Library> peers;

        Operation(Library... peers) {
            this.peers = Set.of(peers);
        }
    }

    static final List<Workload> DEFAULT = List.of(
            new Workload("rpc-1-caller", Operation.CALL, 1, 128, 1),
            new Workload("rpc-32-callers", Operation.CALL, 32, 128, 1),
            new Workload("rpc-16KiB", Operation.CALL, 8, 16384, 1),
            new Workload("put-awaited", Operation.PUT_AWAITED, 1, 128, 1),
            new Workload("put-replicated-1", Operation.PUT_REPLICATED, 1, 128, 1),
            new Workload("put-replicated-32", Operation.PUT_REPLICATED, 32, 128, 1),
            new Workload("counter", Operation.INCREMENT, 8, 0, 3),
            new Workload("overwrite-128B", Operation.PUT, 1000, 128, 3),
            new Workload("overwrite-4KiB", Operation.PUT, 1000, 4096, 3),
            new Workload("rooms-30", Operation.PUBLISH, 30, 128, 3),
            new Workload("rooms-3000", Operation.PUBLISH, 3000, 128, 3));

    /** These run only when they are named. Their size is the number of keys. */
    private static final List<Workload> COORDINATION = List.of(
            new Workload("lock", Operation.LOCK, 32, 10_000, 1),
            new Workload("lock-1-caller", Operation.LOCK, 1, 10_000, 1),
            new Workload("lock-contended", Operation.LOCK, 11, 1, 3),
            new Workload("rate-limit", Operation.LIMIT, 32, 10_000, 1),
            new Workload("rate-limit-hot-key", Operation.LIMIT, 11, 1, 3));

    static final List<Workload> ALL =
            Stream.concat(DEFAULT.stream(), COORDINATION.stream()).toList();

    Scenario scenario() {
        return new Scenario(name, MEMBERS, sizeBytes, 0);
    }

    Scenario coldScenario() {
        return new Scenario(name + ", cold", MEMBERS, sizeBytes, 0);
    }

    /**
     * Returns whether Grapevine can merge a write with later ones before it is sent. The rate is then one of calls, and
     * says little about replication.
     */
    boolean isCoalesced() {
        return operation == Operation.PUT || operation == Operation.PUT_AWAITED || operation == Operation.INCREMENT;
    }

    boolean runsOn(Library library) {
        return library.isGrapevine() || operation.peers.contains(library);
    }

    /** For the help. */
    static final class Names implements Iterable<String> {
        @Override
        public Iterator<String> iterator() {
            return ALL.stream().map(Workload::name).iterator();
        }
    }
}
