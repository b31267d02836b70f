package dev.grapevine.serf.agent;

import dev.grapevine.serf.SerfEvent;
import dev.grapevine.serf.SerfStats;
import dev.grapevine.serf.node.SerfNode;
import dev.grapevine.serf.node.SerfNodeBuilder;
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
 * Sends the agent's figures to statsd and statsite, under the real agent's names. Events are counted as they happen;
 * sizes and traffic are read every ten seconds. The real agent's timings of single operations are missing.
 */
final class AgentMetrics implements AutoCloseable {
    private static final long INTERVAL_SECONDS = 10;
    private static final String PREFIX = "serf-agent.";

    /** Our counters, with the real agent's names. */
    private static final Map<String, String> TRAFFIC = Map.of(
            "packet_bytes_sent", "memberlist.udp.sent",
            "packet_bytes_received", "memberlist.udp.received",
            "stream_bytes_sent", "memberlist.tcp.sent",
            "packets_refused", "memberlist.udp.refused");

    private final List<StatsSink> sinks;
    private final String host;
    private final Map<String, Long> last = new LinkedHashMap<>();

    /** Sends to all of {@code sinks}, and closes them when it is closed. */
    AgentMetrics(List<StatsSink> sinks) {
        this.sinks = List.copyOf(sinks);
        this.host = hostName();
    }

    private static String hostName() {
        try {
            return SerfNodeBuilder.hostName();
        } catch (IllegalStateException nameless) {
            return "unknown";
        }
    }

    /** Starts to send an agent's figures to the configured servers; null if there are none. */
    static @Nullable AgentMetrics start(AgentConfig config, SerfAgent agent, ScheduledExecutorService timer) {
        List<StatsSink> sinks = new ArrayList<>();
        if (config.has("statsd_addr")) sinks.add(StatsSink.statsd(config.text("statsd_addr"), agent.log()));
        if (config.has("statsite_addr")) sinks.add(StatsSink.statsite(config.text("statsite_addr"), agent.log()));
        if (sinks.isEmpty()) return null;
        AgentMetrics metrics = new AgentMetrics(sinks);
        agent.addHandler(metrics::onEvent);
        agent.whenCounted(metrics::count);
        timer.scheduleWithFixedDelay(() -> metrics.read(agent.node()), 1, INTERVAL_SECONDS, TimeUnit.SECONDS);
        return metrics;
    }

    private void read(SerfNode node) {
        SerfStats stats;
        try {
            stats = node.stats();
        } catch (RuntimeException closed) {
            return;
        }
        TRAFFIC.forEach((ours, theirs) -> {
            long now = stats.metrics().getOrDefault(ours, 0L);
            Long before = last.put(ours, now);
            long grown = now - (before == null ? 0 : before);
            if (grown > 0) add(theirs, grown, StatsSink.Type.COUNTER);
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
        for (GarbageCollectorMXBean each : ManagementFactory.getGarbageCollectorMXBeans()) {
            runs += Math.max(0, each.getCollectionCount());
            millis += Math.max(0, each.getCollectionTime());
        }
        gauge("runtime.total_gc_runs", runs);
        gauge("runtime.total_gc_pause_ns", millis * 1e6);
    }

    /** Counts the events that an application receives. */
    void onEvent(SerfEvent event) {
        switch (event) {
            case SerfEvent.MembersChanged changed
            when changed.change() != SerfEvent.MemberEventType.REAP -> {
                String what = changed.change().wireName().substring("member-".length());
                add(
                        "serf.member." + (what.equals("leave") ? "left" : what),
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
                // not counted by the real agent
            }
        }
    }

    /** Counts one of {@code name}. */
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
