package dev.grapevine.node.health;

import dev.grapevine.NodeHealth;
import dev.grapevine.NodeHealth.Kind;
import dev.grapevine.NodeHealth.Reason;
import dev.grapevine.Subscription;
import dev.grapevine.core.Address;
import dev.grapevine.management.HistoryReport;
import dev.grapevine.node.tasks.PeriodicTask;
import dev.grapevine.runtime.Driver;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.slf4j.Logger;

/** Merges the {@linkplain NodeHealth.Check checks} of all features into a node's health, and logs the changes. Thread-safe. */
public final class HealthMonitor {
    /** How long something must have failed or stood still to be a reason: longer than a failover takes. */
    public static final int STALL_SECONDS = 20;

    /** How long a failure stays a reason: longer than the usual timeout, after which the next one may come. */
    public static final int RECENT_SECONDS = 40;

    private static final int MAX_MESSAGES = 5;

    /** The others are logged where they arise. */
    private static final Set<Kind> LOGGED = EnumSet.of(
            Kind.EVENT_LOOP_STALLED,
            Kind.QUORUM_LOST,
            Kind.MEMBERS_UNRESPONSIVE,
            Kind.REPLICATION_FAILING,
            Kind.DISK_FAILING,
            Kind.BACKING_STORE_FAILING,
            Kind.HANDOFF_STALLED,
            Kind.COLLECTION_FULL,
            Kind.TOPIC_STALLED,
            Kind.RPC_FAILING,
            Kind.SERVICE_NOT_REGISTERED,
            Kind.CACHE_UNRELIABLE,
            Kind.JOB_STUCK,
            Kind.LOCK_STUCK,
            Kind.DEFINITIONS_DIFFER,
            Kind.LISTENER_STALLED,
            Kind.OPERATION_FAILING);

    /**
     * The reasons of one kind and their sum, which may list thousands of members and is reused while they last.
     *
     * @param since by affected name, so that a new fault does not inherit the time of one that has ended
     */
    private record Merged(List<Reason> parts, Address address, Map<String, Instant> since, Reason sum) {}

    private final String name;
    private final String cluster;
    private final Driver driver;
    private final MachineHealth machine;
    private final BooleanSupplier isClosed;
    private final Predicate<Set<Kind>> isReady;
    private final Logger log;
    private final RecentHistory history;
    private final List<NodeHealth.Check> checks = new CopyOnWriteArrayList<>();
    private final Map<Kind, Merged> merged = new ConcurrentHashMap<>();
    private final Map<Kind, Long> loggedNanos = new EnumMap<>(Kind.class); // when last seen; used by one tick at a time

    /** @param isReady tells whether a node that has synced is ready in spite of these faults */
    public HealthMonitor(
            String name,
            String cluster,
            Driver driver,
            MachineHealth machine,
            BooleanSupplier isClosed,
            Predicate<Set<Kind>> isReady,
            Logger log) {
        this.name = name;
        this.cluster = cluster;
        this.driver = driver;
        this.machine = machine;
        this.isClosed = isClosed;
        this.isReady = isReady;
        this.log = log;
        history = new RecentHistory(driver, machine);
        add(() -> machine.reasons(driver.machineNanos(), driver.epochMillis()));
        add(machine.losses);
        add(new EventLoopWatchdog(driver));
    }

    public Subscription add(NodeHealth.Check check) {
        checks.add(check);
        return () -> checks.remove(check);
    }

    /** Starts the ticks. They do not use the listeners' executor, which may be what is stuck. */
    public void start(Consumer<NodeHealth> everySecond) {
        PeriodicTask.start(driver, driver.executor(), Duration.ofSeconds(1), () -> everySecond.accept(tick()));
    }

    private NodeHealth tick() {
        for (NodeHealth.Check check : checks) {
            try {
                check.onSecond();
            } catch (Exception e) {
                machine.losses.add(thrown(e));
            }
        }
        NodeHealth health = health();
        history.onSecond(health.staleness());
        log(health);
        return health;
    }

    public NodeHealth health() {
        Map<Kind, List<Reason>> found = new TreeMap<>();
        if (isClosed.getAsBoolean()) found.put(Kind.CLOSED, List.of(HealthReasons.closed(driver.violation())));
        else if (driver.isSuspended()) found.put(Kind.CLOSED, List.of(HealthReasons.SUSPENDED));
        else
            for (NodeHealth.Check check : checks)
                for (Reason reason : reasonsOf(check))
                    found.computeIfAbsent(reason.kind(), kind -> new ArrayList<>())
                            .add(reason);
        merged.keySet().retainAll(found.keySet());
        return new NodeHealth(
                found.values().stream().map(this::merge).toList(),
                Duration.ofNanos(machine.stalenessNanos(driver.machineNanos())),
                machine.hasSynced() && isReady.test(found.keySet()));
    }

    public HistoryReport history() {
        return history.report(name);
    }

    /** Returns whether the node has finished its initial sync. */
    public boolean hasSynced() {
        return machine.hasSynced();
    }

    /** Returns whether flap damping keeps the node out of the cluster. */
    public boolean isQuarantined() {
        return machine.isQuarantined();
    }

    private static List<Reason> reasonsOf(NodeHealth.Check check) {
        try {
            return check.reasons();
        } catch (Exception e) {
            return List.of(thrown(e));
        }
    }

    private static Reason thrown(Exception e) {
        return new Reason(Kind.OPERATION_FAILING, List.of(), "a health check has thrown " + e);
    }

    private Reason merge(List<Reason> parts) {
        Kind kind = parts.getFirst().kind();
        Address address = machine.address();
        Merged last = merged.get(kind);
        if (last != null && last.parts.equals(parts) && last.address.equals(address)) return last.sum;
        Instant now = Instant.ofEpochMilli(driver.epochMillis());
        Map<String, Instant> since = new TreeMap<>();
        for (Reason part : parts)
            for (String name : part.affected().isEmpty() ? List.of("") : part.affected())
                since.put(name, last == null ? now : last.since.getOrDefault(name, now));
        Reason sum = sum(parts, Collections.min(since.values()), address);
        merged.put(kind, new Merged(parts, address, since, sum));
        return sum;
    }

    private Reason sum(List<Reason> reasons, Instant since, Address address) {
        Reason first = reasons.getFirst();
        List<String> messages = reasons.stream().map(Reason::message).distinct().toList();
        return new Reason(
                first.kind(),
                reasons.stream().flatMap(reason -> reason.affected().stream()).toList(),
                since,
                messages.stream().limit(MAX_MESSAGES).collect(Collectors.joining("; "))
                        + (messages.size() > MAX_MESSAGES ? "; and " + (messages.size() - MAX_MESSAGES) + " more" : ""),
                withCluster(first.command().replace(" ADDRESS", " " + address)));
    }

    private String withCluster(String command) {
        if (!command.startsWith("grapevine ") || cluster.equals("default")) return command;
        return command + " --cluster " + (cluster.matches("[\\w.-]+") ? cluster : "'" + cluster + "'");
    }

    /** A reason that comes and goes is logged once. */
    private void log(NodeHealth health) {
        long now = driver.nowNanos();
        for (Reason reason : health.reasons())
            if (LOGGED.contains(reason.kind()) && loggedNanos.put(reason.kind(), now) == null)
                log.warn("{}: {}: {}; run: {}", name, reason.kind(), reason.message(), reason.command());
        loggedNanos.entrySet().removeIf(logged -> {
            boolean hasEnded = now - logged.getValue() >= TimeUnit.SECONDS.toNanos(STALL_SECONDS);
            if (hasEnded) log.info("{}: {} has ended", name, logged.getKey());
            return hasEnded;
        });
    }
}
