package dev.grapevine.node.ring;

import static dev.grapevine.node.logging.OperatorLog.LOG;

import dev.grapevine.Meters;
import dev.grapevine.NodeHealth;
import dev.grapevine.NodeHealth.Kind;
import dev.grapevine.NodeHealth.Reason;
import dev.grapevine.RejectedException;
import dev.grapevine.Ring;
import dev.grapevine.RingOptions;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.internal.OpenRing;
import dev.grapevine.node.health.FailingOperations;
import dev.grapevine.node.storage.NodeStore;
import dev.grapevine.node.tasks.Waits;
import dev.grapevine.ring.Deadline;
import dev.grapevine.ring.GroupView;
import dev.grapevine.ring.LeaseTime;
import dev.grapevine.ring.RingCommand;
import dev.grapevine.ring.RingEvent;
import dev.grapevine.ring.RingSettings;
import dev.grapevine.runtime.Driver;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Holds the rings that a node has opened, passes them the machine's events, and logs their lasting problems. */
public final class RingRegistry implements NodeHealth.Check {
    private static final long HANDOFF_TIMEOUT_SECONDS = 60; // for work on revoked keys to finish
    private static final long STARTUP_NANOS = 60_000_000_000L; // for the other members of a new cluster to start
    private static final long LOG_DELAY_NANOS = 6_000_000_000L; // longer than a cold start or a failover

    private static final long ARBITER_LOG_DELAY_NANOS = 13_000_000_000L; // longer than the restart of a single replica

    private final String node;
    private final Driver driver;
    private final @Nullable NodeStore store;
    private final @Nullable ArbiterCalls arbiter;
    private final FailingOperations operations;
    private final Map<String, LocalRing> rings = new ConcurrentSkipListMap<>(); // read without the lock
    private final Map<String, List<String>> logged = new ConcurrentHashMap<>(); // by ring
    private final Set<String> started = ConcurrentHashMap.newKeySet(); // rings that have been available
    private final Set<String> logChecks = ConcurrentHashMap.newKeySet(); // rings with a scheduled check
    private @Nullable CompletableFuture<Void> handOff; // guarded by this
    private boolean expectsNoPeers; // likewise

    public RingRegistry(
            String node,
            Driver driver,
            @Nullable NodeStore store,
            @Nullable ArbiterCalls arbiter,
            FailingOperations operations) {
        this.operations = operations;
        this.arbiter = arbiter;
        this.node = node;
        this.driver = driver;
        this.store = store;
        // The process may outlive its node.
        driver.closed()
                .thenRunAsync(
                        () -> rings.values().forEach(ring -> ring.listeners().onStopped()), driver.executor());
    }

    /**
     * Returns the ring with this name, and opens it if necessary.
     *
     * @throws RejectedException if it is open with other options
     */
    public Ring open(String name, RingOptions options) {
        LocalRing ring = rings.get(name);
        if (ring == null) ring = add(name, options);
        if (!ring.options().equals(options))
            throw new RejectedException(
                    RejectionReason.CONFLICT,
                    "cannot open ring " + name + " with " + options + ": it is open with " + ring.options());
        return ring;
    }

    private synchronized LocalRing add(String name, RingOptions options) {
        LocalRing existing = rings.get(name);
        if (existing != null) return existing;
        Waits.throwIfClosed(driver, "open ring " + name);
        if (rings.size() == OpenRing.MAX_PER_MEMBER)
            throw new RejectedException(
                    RejectionReason.LIMIT_EXCEEDED,
                    "cannot open ring " + name + ": a node can open at most " + rings.size()
                            + " rings; use several keys of one ring instead");
        RingSettings settings =
                arbiter == null ? settingsOf(options) : settingsOf(options).withArbiter();
        if (options.isExclusive() && options.expectedMembers().isEmpty() && arbiter == null && !expectsNoPeers)
            throw new RejectedException(
                    RejectionReason.UNSUPPORTED,
                    "cannot open ring " + name + " with " + options
                            + ": set an arbiter on the node's builder, or give the ring's size");
        LocalRing ring = new LocalRing(name, options, driver);
        rings.put(name, ring); // before the machine's first event for it
        ring.open(expectsNoPeers ? settings.forOneMember() : settings);
        return ring;
    }

    private static RingSettings settingsOf(RingOptions options) {
        Map.Entry<String, String> tag = options.tag().orElse(Map.entry("", ""));
        return RingSettings.of(options.isExclusive() ? options.expectedMembers().orElse(1) : 0)
                .withTag(tag.getKey(), tag.getValue())
                .withLeaseTime(new LeaseTime((int) options.leaseTime().toMillis()))
                .withGrace((int) options.gracePeriod().toMillis());
    }

    public synchronized void expectNoPeers() {
        expectsNoPeers = true;
    }

    /** Returns the ring with this name; null if this node has not opened it. */
    public @Nullable LocalRing find(String name) {
        return rings.get(name);
    }

    /** Called on the event loop. */
    public void onEvent(RingEvent event) {
        switch (event) {
            case RingEvent.Changed changed -> {
                LocalRing ring = rings.get(changed.ring());
                if (ring == null) return;
                if (ring.lacksLease() && changed.unavailableReason().isEmpty()) operations.onRingRecovered(ring.name());
                ring.onChanged(changed);
                if (ring.unavailableReason().isEmpty()) started.add(ring.name());
                if (!problems(ring).equals(logged.getOrDefault(ring.name(), List.of()))) scheduleLog(ring);
            }
            case RingEvent.Renewed(String name, Deadline until) -> {
                LocalRing ring = rings.get(name);
                if (ring != null) ring.onRenewed(until);
            }
            case RingEvent.GroupChanged(String name, GroupView view) -> {
                LocalRing ring = rings.get(name);
                if (ring != null) ring.onGroupChanged(view);
            }
            case RingEvent.CallArbiter call ->
                driver.executor().execute(() -> Objects.requireNonNull(arbiter).start(call));
            case RingEvent.PersistToken(long token) -> driver.executor().execute(() -> confirmWhenFlushed(token));
        }
    }

    // The store has appended the token already. If the fsync fails, the machine asks again.
    private void confirmWhenFlushed(long token) {
        if (store != null && !driver.closed().isDone())
            driver.adopt(store.flush()).thenRun(() -> driver.post(new RingCommand.TokenPersisted(token)));
    }

    private static List<String> problems(LocalRing ring) {
        return Stream.of(ring.unavailableReason(), ring.configWarning(), ring.arbiterError())
                .flatMap(Optional::stream)
                .toList();
    }

    @Override
    public void onSecond() {
        for (LocalRing ring : rings.values()) ring.listeners().onSecond();
    }

    @Override
    public List<Reason> reasons() {
        List<Reason> reasons = new ArrayList<>();
        for (LocalRing ring : rings.values()) {
            List<String> name = List.of(ring.name());
            ring.unavailableReason().ifPresent(text -> reasons.add(new Reason(Kind.RING_UNAVAILABLE, name, text)));
            ring.configWarning()
                    .filter(text -> ring.isMisconfigured())
                    .ifPresent(text -> reasons.add(new Reason(Kind.RING_DEGRADED, name, text)));
            ring.arbiterError().ifPresent(text -> reasons.add(new Reason(Kind.ARBITER_FAILING, name, text)));
            if (ring.listeners().isStalled())
                reasons.add(
                        new Reason(
                                Kind.HANDOFF_STALLED,
                                name,
                                "keys of ring " + ring.name()
                                        + " are not served, because a listener or a request handler on this node does not return: take a thread dump, and restart the process"));
        }
        return reasons;
    }

    private void scheduleLog(LocalRing ring) {
        if (!logChecks.add(ring.name())) return;
        List<String> before = problems(ring);
        driver.executor()
                .execute(() -> driver.delay(arbiter == null ? LOG_DELAY_NANOS : ARBITER_LOG_DELAY_NANOS)
                        .thenRunAsync(() -> log(ring, before), driver.executor()));
    }

    private void log(LocalRing ring, List<String> before) {
        logChecks.remove(ring.name());
        if (driver.closed().isDone() || isHandingOff()) return;
        List<String> now = problems(ring);
        boolean isStarting = !started.contains(ring.name()) && driver.machineNanos() < STARTUP_NANOS;
        if (isStarting || now.size() > before.size()) { // part of it may be transient
            scheduleLog(ring);
            return;
        }
        List<String> previous = logged.getOrDefault(ring.name(), List.of());
        logged.put(ring.name(), now);
        for (String problem : now) if (!previous.contains(problem)) LOG.warn("{}: {}", node, problem);
        if (now.isEmpty() && !previous.isEmpty()) LOG.info("{}: {} has recovered", node, ring);
    }

    private synchronized boolean isHandingOff() {
        return handOff != null;
    }

    /** Returns whether the current thread is running application code that a hand-off waits for. */
    public boolean waitsForThisThread() {
        return rings.values().stream().anyMatch(ring -> ring.listeners().waitsForThisThread());
    }

    /**
     * Hands off this node's keys and votes, and stops acquiring new ones.
     *
     * @return completes normally: when peers can do without this node, or after one minute
     */
    public synchronized CompletableFuture<Void> handOff() {
        if (handOff == null)
            // If the command is rejected, the node's leases run out instead.
            handOff = driver.commandLazily(RingCommand.HandOff::new)
                    .<Void>handle((result, error) -> null)
                    .completeOnTimeout(null, HANDOFF_TIMEOUT_SECONDS, TimeUnit.SECONDS);
        return handOff;
    }

    public void addMetrics(Set<String> down, List<Meters.Sample> samples) {
        for (LocalRing ring : rings.values()) ring.addMetrics(down, samples);
    }
}
