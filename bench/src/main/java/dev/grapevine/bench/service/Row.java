package dev.grapevine.bench.service;

import static dev.grapevine.bench.results.Figure.HEAP_BYTES_PER_ENTRY;
import static dev.grapevine.bench.results.Figure.LOCK_FREE_SECONDS;
import static dev.grapevine.bench.results.Figure.MISSED_PERCENT;
import static dev.grapevine.bench.results.Figure.OPERATIONS_PER_SECOND;
import static dev.grapevine.bench.results.Figure.P99_LATENCY_MICROS;
import static dev.grapevine.bench.results.Figure.SETTLE_SECONDS;
import static dev.grapevine.bench.results.Figure.TOTAL_CPU_MICROS;

import dev.grapevine.bench.results.Figure;
import java.util.Iterator;
import java.util.List;

/** One figure of a workload, and the ratios to the best other library that it should reach. */
record Row(String name, Workload workload, Figure figure, double coldGoal, double warmGoal) {
    static final double NO_GOAL = 0;

    static final List<Row> ALL = List.of(
            new Row("map-size", Workload.MAP_SIZE, OPERATIONS_PER_SECOND, NO_GOAL, 1),
            new Row("map-pass", Workload.MAP_PASS, OPERATIONS_PER_SECOND, NO_GOAL, 0.7),
            new Row("set-pass", Workload.SET_PASS, OPERATIONS_PER_SECOND, NO_GOAL, 1),
            new Row("json-get", Workload.JSON_GET, OPERATIONS_PER_SECOND, NO_GOAL, 0.7),
            new Row("expiring", Workload.EXPIRING, OPERATIONS_PER_SECOND, 2, NO_GOAL),
            new Row("expiring-settled", Workload.EXPIRING, SETTLE_SECONDS, 1, NO_GOAL),
            new Row("expiring-missed", Workload.EXPIRING, MISSED_PERCENT, 1, NO_GOAL),
            new Row("put-delete", Workload.PUT_DELETE, OPERATIONS_PER_SECOND, 2, NO_GOAL),
            new Row("put-delete-settled", Workload.PUT_DELETE, SETTLE_SECONDS, NO_GOAL, NO_GOAL),
            new Row("expiring-heap", Workload.EXPIRING_HEAP, HEAP_BYTES_PER_ENTRY, 1.5, NO_GOAL),
            new Row("rpc-p99", Workload.RPC, P99_LATENCY_MICROS, NO_GOAL, 1),
            new Row("rpc-cpu", Workload.RPC, TOTAL_CPU_MICROS, NO_GOAL, 1),
            new Row("rpc-tls-p99", Workload.RPC_TLS, P99_LATENCY_MICROS, NO_GOAL, 1),
            new Row("rpc-tls-cpu", Workload.RPC_TLS, TOTAL_CPU_MICROS, NO_GOAL, 1),
            new Row("rpc-busy-p99", Workload.RPC_BUSY, P99_LATENCY_MICROS, NO_GOAL, 1),
            new Row("flush-1", Workload.FLUSH_1, OPERATIONS_PER_SECOND, 0.7, 1),
            new Row("flush-16", Workload.FLUSH_16, OPERATIONS_PER_SECOND, 0.7, 1),
            new Row("one-lock", Workload.ONE_LOCK, OPERATIONS_PER_SECOND, 1, NO_GOAL),
            new Row("distinct-locks-p99", Workload.DISTINCT_LOCKS, P99_LATENCY_MICROS, NO_GOAL, 1),
            new Row("crashed-holder", Workload.CRASHED_HOLDER, LOCK_FREE_SECONDS, NO_GOAL, NO_GOAL),
            new Row("acknowledged-write-cpu", Workload.ACKNOWLEDGED_WRITES, TOTAL_CPU_MICROS, 1.25, NO_GOAL),
            new Row("write-cpu", Workload.LISTENERS_3, TOTAL_CPU_MICROS, 1.25, NO_GOAL),
            new Row("listeners-3-p99", Workload.LISTENERS_3, P99_LATENCY_MICROS, 1, NO_GOAL),
            new Row("listeners-8-p99", Workload.LISTENERS_8, P99_LATENCY_MICROS, 1, NO_GOAL));

    double goal(Phase phase) {
        return phase == Phase.COLD ? coldGoal : warmGoal;
    }

    /** For the help. */
    static final class Names implements Iterable<String> {
        @Override
        public Iterator<String> iterator() {
            return ALL.stream().map(Row::name).iterator();
        }
    }
}
