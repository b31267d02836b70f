package dev.grapevine.serf.agent;

import dev.grapevine.runtime.HostName;
import dev.grapevine.serf.SerfEvent;
import dev.grapevine.serf.SerfStats;
import dev.grapevine.serf.node.SerfNode;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Sends metrics to statsd and statsite under Serf's names. Events are counted as they happen; queue depths and traffic
 * are sampled every ten seconds. Serf's per-operation timers are not implemented.
 */
final class AgentMetrics implements AutoCloseable {
    private static final long INTERVAL_SECONDS = 10;
    private static final String PREFIX = "serf-agent.";

    /** Maps our metric names to Serf's. */
    private static final Map<String, String> TRAFFIC = Map.of(
            "packet_bytes_sent", "memberlist.udp.sent",
            "packet_bytes_received", "memberlist.udp.received",
            "stream_bytes_sent", "memberlist.tcp.sent",
            "packets_rejected", "memberlist.udp.rejected");

    private final List<StatsSink> sinks;
    private final String host = HostName.find().orElse("unknown");
    private final Map<String, Long> last = new LinkedHashMap<>();

    /** Creates a reporter that owns {@code sinks}. */
    AgentMetrics(List<StatsSink> sinks) {
        this.sinks = List.copyOf(sinks);
    }

    /** Starts reporting to the configured servers; returns null if there are none. */
    static @Nullable AgentMetrics start(AgentConfig config, SerfAgent agent, ScheduledExecutorService timer) {
        List<StatsSink> sinks = new ArrayList<>();
        if (config.has("statsd_addr")) sinks.add(StatsSink.statsd(config.string("statsd_addr"), agent.log()));
        if (config.has("statsite_addr")) sinks.add(StatsSink.statsite(config.string("statsite_addr"), agent.log()));
        if (sinks.isEmpty()) return null;
        AgentMetrics metrics = new AgentMetrics(sinks);
        agent.addHandler(metrics::onEvent);
        agent.onCount(metrics::count);
        timer.scheduleWithFixedDelay(() -> metrics.sample(agent.node()), 1, INTERVAL_SECONDS, TimeUnit.SECONDS);
        return metrics;
    }

    private void sample(SerfNode node) {
        SerfStats stats;
        try {
            stats = node.stats();
        } catch (RuntimeException e) {
            return;
        }
        TRAFFIC.forEach((key, serfName) -> {
            long now = stats.metrics().getOrDefault(key, 0L);
            Long previous = last.put(key, now);
            long delta = now - (previous == null ? 0 : previous);
            if (delta > 0) add(serfName, delta, StatsSink.Type.COUNTER);
        });
        add("serf.queue.Intent", stats.intentQueue(), StatsSink.Type.SAMPLE);
        add("serf.queue.Event", stats.eventQueue(), StatsSink.Type.SAMPLE);
        add("serf.queue.Query", stats.queryQueue(), StatsSink.Type.SAMPLE);
        gauge("memberlist.health.score", stats.healthScore());
        Runtime runtime = Runtime.getRuntime();
        gauge("runtime.alloc_bytes", runtime.totalMemory() - runtime.freeMemory());
        gauge("runtime.sys_bytes", runtime.totalMemory());
        gauge("runtime.num_goroutines", ManagementFactory.getThreadMXBean().getThreadCount());
        long runs = 0;
        long millis = 0;
        for (GarbageCollectorMXBean collector : ManagementFactory.getGarbageCollectorMXBeans()) {
            runs += Math.max(0, collector.getCollectionCount());
            millis += Math.max(0, collector.getCollectionTime());
        }
        gauge("runtime.total_gc_runs", runs);
        gauge("runtime.total_gc_pause_ns", millis * 1e6);
    }

    /** Counts an event delivered to the application. */
    void onEvent(SerfEvent event) {
        switch (event) {
            case SerfEvent.MembersChanged changed
            when changed.change() != SerfEvent.MemberEventType.REAP -> {
                String type = changed.change().wireName().substring("member-".length());
                add(
                        "serf.member." + (type.equals("leave") ? "left" : type),
                        changed.members().size(),
                        StatsSink.Type.COUNTER);
            }
            case SerfEvent.UserEventReceived user -> {
                count("serf.events");
                count("serf.events." + user.name());
            }
            case SerfEvent.QueryReceived query -> {
                count("serf.queries");
                count("serf.queries." + query.name());
            }
            default -> {
                // Serf does not count the others
            }
        }
    }

    /** Increments a counter. */
    void count(String name) {
        add(name, 1, StatsSink.Type.COUNTER);
    }

    private void gauge(String name, double value) {
        add(host + "." + name, value, StatsSink.Type.GAUGE);
    }

    private void add(String name, double value, StatsSink.Type type) {
        for (StatsSink sink : sinks) sink.add(PREFIX + name, value, type);
    }

    @Override
    public void close() {
        sinks.forEach(StatsSink::close);
    }
}
