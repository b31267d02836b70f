package dev.grapevine.inspect.cassandra;

import dev.grapevine.inspect.ClusterHealth.Status;
import dev.grapevine.inspect.cassandra.CassandraProbe.Finding;
import dev.grapevine.inspect.cassandra.CassandraProbe.Subject;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** A node's write stages, as in {@code nodetool tpstats}. Behind a blocked commit log or flush, writes wait and none completes. */
@FunctionalInterface
interface CassandraWriteQueues {
    List<String> STAGES = List.of("MutationStage", "CounterMutationStage", "ViewMutationStage");
    /** Says that the queues were read; any stall outranks it. */
    Finding NOT_STALLED = new Finding(Subject.WRITE_QUEUES, Status.HEALTHY, "the write queues are empty or move");

    /** Returns the number of completed tasks of each stage that has work. */
    Map<String, Long> busyStages() throws IOException;

    /** Reports, with this status, the stages that make no progress for two seconds, in which a write times out. */
    default List<Finding> stalls(Status status) throws IOException, InterruptedException {
        Map<String, Long> stalled = new TreeMap<>(busyStages());
        for (int i = 0; i < 10 && !stalled.isEmpty(); i++) {
            Thread.sleep(200);
            stalled.entrySet().retainAll(busyStages().entrySet());
        }
        return stalled.keySet().stream()
                .map(stage -> new Finding(
                        Subject.WRITE_QUEUES,
                        status,
                        "writes wait in " + stage + " and none completes; see nodetool tpstats"))
                .toList();
    }
}
