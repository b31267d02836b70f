package dev.grapevine.agent.health;

import dev.grapevine.Ring;
import dev.grapevine.Service.Check;
import dev.grapevine.Service.Health;
import dev.grapevine.agent.catalog.Catalog;
import dev.grapevine.agent.catalog.ExternalHosts;
import dev.grapevine.agent.catalog.ExternalRecord;
import dev.grapevine.agent.catalog.ExternalRecord.OfCheck;
import dev.grapevine.agent.catalog.ExternalRecord.OfResult;
import dev.grapevine.agent.catalog.Host;
import dev.grapevine.agent.http.HttpException;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs this agent's share of the checks of external hosts. A ring assigns each check to one agent; only agents open it,
 * so members that embed the library get none. It has no quorum: both sides of a partition need results.
 */
public final class ExternalChecks implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ExternalChecks.class);
    private static final String RING = "grapevine/external-checks";

    private record Registered(String host, OfCheck record) {}

    private final Catalog catalog;
    private final ExternalHosts hosts;
    private final Duration minDeregisterAfter;
    private final CheckRunner runner = new CheckRunner();
    // All guarded by this, and keyed by host and check id.
    private final Map<String, HealthCheck> running = new HashMap<>();
    private Map<String, Registered> registered = Map.of();
    private List<Member> members = List.of();
    private long version = -1;
    private long minorityNanos = Long.MIN_VALUE / 2; // when this agent last reached no majority
    private @Nullable Ring ring; // opened with the first check

    /** @param minDeregisterAfter the least {@code DeregisterCriticalServiceAfter} */
    public ExternalChecks(Catalog catalog, Duration minDeregisterAfter) {
        this.catalog = catalog;
        this.hosts = catalog.external();
        this.minDeregisterAfter = minDeregisterAfter;
        runner.onTick(this::tick);
    }

    private synchronized void tick() {
        if (catalog.node().isClosed() || !catalog.canServe(true)) return;
        if (version != hosts.version() || !members.equals(catalog.node().members())) reload();
        if (registered.isEmpty()) return;
        if (ring == null) ring = catalog.node().ring(RING);
        long nowNanos = runner.nowNanos();
        if (!reachesMajority()) minorityNanos = nowNanos;
        for (Map.Entry<String, Registered> entry : registered.entrySet()) {
            String key = entry.getKey();
            if (!ring.owns(key)) {
                running.remove(key);
                continue;
            }
            HealthCheck check = running.computeIfAbsent(key, unused -> takeOver(entry.getValue(), nowNanos));
            if (check != null && check.startRun(nowNanos))
                runner.probe(check.definition(), result -> finish(key, check, result));
        }
    }

    /** Nobody registers an external service again, so the side of a partition that has lost it must not remove it. */
    private boolean reachesMajority() {
        long alive = members.stream()
                .filter(member -> member.status() == Status.ALIVE)
                .count();
        long known = members.stream()
                .filter(member -> member.status() != Status.LEFT)
                .count();
        return 2 * alive > known && catalog.node().health().isCurrent();
    }

    private void reload() {
        version = hosts.version();
        members = catalog.node().members();
        Map<String, Registered> current = new HashMap<>();
        for (Host host : hosts.hosts())
            for (ExternalRecord record : hosts.recordsOf(host.name()))
                if (record instanceof OfCheck check && !check.definition().isEmpty())
                    current.put(
                            ExternalRecord.prefix(host.name()) + check.check().id(),
                            new Registered(host.name(), check));
        running.keySet().removeIf(key -> !Objects.equals(current.get(key), registered.get(key)));
        registered = current;
    }

    /** Continues from the last result of any agent. Returns null if this agent cannot or may not run the check. */
    private @Nullable HealthCheck takeOver(Registered entry, long nowNanos) {
        Check given = entry.record().check();
        try {
            // Validated again, since any member can write to the replicated state.
            CheckSpec spec = ExternalRegistration.requireRunnable(
                    ExternalRegistration.parse(entry.record().definition().getBytes(StandardCharsets.UTF_8)));
            HealthCheck check = new HealthCheck(
                    new CheckDefinition(
                            given.id(),
                            given.name(),
                            entry.record().serviceId(),
                            spec.types().getFirst(),
                            spec),
                    minDeregisterAfter,
                    nowNanos);
            check.startFrom(lastResult(entry).map(OfResult::health).orElse(given.health()));
            return check;
        } catch (HttpException e) {
            publish(entry, Health.CRITICAL, "cannot run the check: " + e.getMessage());
            return null;
        }
    }

    private Optional<OfResult> lastResult(Registered entry) {
        return hosts.recordsOf(entry.host()).stream()
                .flatMap(record -> record instanceof OfResult result ? Stream.of(result) : Stream.empty())
                .filter(result -> result.checkId().equals(entry.record().check().id())
                        && result.definitionHash()
                                == entry.record().definition().hashCode())
                .findFirst();
    }

    private synchronized void finish(String key, HealthCheck check, CheckResult result) {
        Registered entry = registered.get(key);
        if (entry == null || running.get(key) != check) return; // changed or reassigned in the meantime
        long nowNanos = runner.nowNanos();
        check.finishRun(result, nowNanos);
        boolean hadMajority = nowNanos - minorityNanos > check.deregisterAfter().toNanos();
        if (!check.shouldDeregister(nowNanos) || !hadMajority)
            publish(entry, check.health(), check.replicated().output());
        else {
            String serviceId = entry.record().serviceId();
            LOG.info("deregistering service {} of {}: critical for too long", serviceId, entry.host());
            for (ExternalRecord record : ExternalServices.select(hosts.recordsOf(entry.host()), serviceId, ""))
                warnOnFailure(entry, hosts.remove(entry.host(), record));
        }
    }

    /** Compares with the replicated result, not with the last one written: after a partition, another's may have won. */
    private void publish(Registered entry, Health health, String output) {
        String id = entry.record().check().id();
        OfResult result = new OfResult(id, entry.record().definition().hashCode(), health, output);
        OfResult last = lastResult(entry).orElse(null);
        if (result.equals(last)) return;
        if (last == null || last.health() != health) LOG.info("check {} of {} is {}", id, entry.host(), health);
        warnOnFailure(entry, hosts.put(entry.host(), result));
    }

    private static void warnOnFailure(Registered entry, CompletableFuture<Void> write) {
        write.whenComplete((done, failure) -> {
            if (failure != null) LOG.warn("cannot publish a check of {}: {}", entry.host(), failure.toString());
        });
    }

    @Override
    public void close() {
        runner.close();
    }
}
