package dev.grapevine.inspect.cassandra;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.inspect.cassandra.CassandraProbe.Finding;
import dev.grapevine.inspect.cassandra.CassandraProbe.Subject;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Map;
import javax.management.JMException;
import javax.management.MBeanServerConnection;
import javax.management.ObjectName;
import org.junit.jupiter.api.Test;

class CassandraRequestCountsTest {
    private static CassandraRequestCounts counts(Map<String, Long> metrics) throws IOException, JMException {
        return new CassandraRequestCounts((MBeanServerConnection) Proxy.newProxyInstance(
                CassandraRequestCountsTest.class.getClassLoader(),
                new Class<?>[] {MBeanServerConnection.class},
                (proxy, method, arguments) -> {
                    ObjectName bean = (ObjectName) arguments[0];
                    return metrics.getOrDefault(bean.getKeyProperty("scope") + "." + bean.getKeyProperty("name"), 0L);
                }));
    }

    private static List<Finding> failures(Map<String, Long> metrics) throws IOException, JMException {
        return counts(metrics).failuresSince(counts(Map.of()));
    }

    @Test
    void theFailureOfARareKindOfRequestIsMeasuredAgainstAllReads() throws Exception {
        assertThat(failures(Map.of("Read.Latency", 99L, "RangeSlice.Latency", 1L, "RangeSlice.Timeouts", 1L)))
                .isEmpty();
    }

    @Test
    void errorsOfDifferentKindsAddUp() throws Exception {
        assertThat(failures(Map.of("Write.Latency", 100L, "Write.Timeouts", 1L, "Write.Failures", 1L)))
                .extracting(Finding::text)
                .containsExactly(
                        "requests of clients fail: the metric ClientRequest.Write.Timeouts rises",
                        "requests of clients fail: the metric ClientRequest.Write.Failures rises");
    }

    @Test
    void manyReadsDoNotHideFailingWrites() throws Exception {
        assertThat(failures(Map.of("Read.Latency", 1_000L, "CASWrite.Latency", 1L, "CASWrite.Unavailables", 1L)))
                .extracting(Finding::subject)
                .containsExactly(Subject.WRITES);
    }
}
