package dev.grapevine.inspect.cassandra;

import dev.grapevine.inspect.ClusterHealth.Status;
import dev.grapevine.inspect.cassandra.CassandraProbe.Finding;
import dev.grapevine.inspect.cassandra.CassandraProbe.Subject;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.management.InstanceNotFoundException;
import javax.management.JMException;
import javax.management.MBeanServerConnection;
import javax.management.ObjectName;

/** Finds failures of the application's own requests, from a node's {@code ClientRequest} metrics. */
final class CassandraRequestCounts {
    private static final List<String> READS = List.of("Read", "RangeSlice", "CASRead");
    private static final List<String> WRITES = List.of("Write", "CASWrite");
    private static final List<String> ERRORS = List.of("Unavailables", "Timeouts", "Failures");
    private static final String ALL = "Latency"; // counts failed requests too
    private static final int TOLERATED_PERCENT = 1; // a busy cluster has the odd timeout

    private final Map<String, Long> counts = new HashMap<>();

    CassandraRequestCounts(MBeanServerConnection server) throws IOException, JMException {
        for (List<String> kinds : List.of(READS, WRITES))
            for (String kind : kinds) {
                for (String error : ERRORS) read(server, kind, error);
                read(server, kind, ALL);
            }
    }

    private void read(MBeanServerConnection server, String kind, String name) throws IOException, JMException {
        try {
            ObjectName bean =
                    new ObjectName("org.apache.cassandra.metrics:type=ClientRequest,scope=" + kind + ",name=" + name);
            if (server.getAttribute(bean, "Count") instanceof Long count) counts.put(kind + name, count);
        } catch (InstanceNotFoundException e) {
            // the first request of its kind registers it
        }
    }

    boolean hasErrors() {
        return counts.entrySet().stream().anyMatch(count -> !count.getKey().endsWith(ALL) && count.getValue() > 0);
    }

    List<Finding> failuresSince(CassandraRequestCounts earlier) {
        List<Finding> failures = new ArrayList<>(failuresSince(earlier, Subject.READS, READS));
        failures.addAll(failuresSince(earlier, Subject.WRITES, WRITES));
        return failures;
    }

    /** Returns a finding for each error metric that rises, if together they exceed the tolerated share. */
    private List<Finding> failuresSince(CassandraRequestCounts earlier, Subject subject, List<String> kinds) {
        List<Finding> failures = new ArrayList<>();
        long requests = 0;
        long failed = 0;
        for (String kind : kinds) {
            requests += increase(earlier, kind + ALL);
            for (String error : ERRORS) {
                long errors = increase(earlier, kind + error);
                failed += errors;
                if (errors > 0)
                    failures.add(new Finding(
                            subject,
                            Status.DOWN,
                            "requests of clients fail: the metric ClientRequest." + kind + "." + error + " rises"));
            }
        }
        return 100 * failed > TOLERATED_PERCENT * requests ? failures : List.of();
    }

    private long increase(CassandraRequestCounts earlier, String name) {
        return Math.max(0, counts.getOrDefault(name, 0L) - earlier.counts.getOrDefault(name, 0L));
    }
}
