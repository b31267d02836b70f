package dev.grapevine.agent.health;

import dev.grapevine.agent.catalog.Catalog;
import dev.grapevine.agent.catalog.ExternalHosts;
import dev.grapevine.agent.catalog.ExternalRecord;
import dev.grapevine.agent.catalog.ExternalRecord.OfCheck;
import dev.grapevine.agent.catalog.ExternalRecord.OfHost;
import dev.grapevine.agent.catalog.ExternalRecord.OfRemovedCheck;
import dev.grapevine.agent.catalog.ExternalRecord.OfResult;
import dev.grapevine.agent.catalog.ExternalRecord.OfService;
import dev.grapevine.agent.catalog.Writes;
import dev.grapevine.agent.http.HttpException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Registers the services of hosts without an agent. With a data directory, a method returns once its change is on disk. */
public final class ExternalServices {
    private static final int MAX_KEY_BYTES = 255;
    private static final int MAX_PREFIX_BYTES = 201; // leaves room for the key of a result

    private final ExternalHosts hosts;
    private final Writes writes;

    public ExternalServices(Catalog catalog, Writes writes) {
        this.hosts = catalog.external();
        this.writes = writes;
    }

    /**
     * Adds or replaces a host, and a service and checks of it. Its other services and checks stay.
     *
     * @throws HttpException if the registration is invalid or names a member; then nothing changes
     */
    public void register(ExternalRegistration registration) throws InterruptedException {
        String host = registration.nodeName();
        if (hosts.isMember(host))
            throw new HttpException(
                    409,
                    host
                            + " is a member of the cluster: use /v1/agent/service/register at its own agent, or another Node");
        List<ExternalRecord> existing = hosts.recordsOf(host);
        boolean isKnown = existing.stream().anyMatch(OfHost.class::isInstance);
        List<OfCheck> checks = registration.toChecks();

        // Checks before the service, so that it is never seen without them.
        List<ExternalRecord> records = new ArrayList<>(checks);
        registration
                .toService()
                .ifPresent(service -> records.add(new OfService(service, idsFor(service.id(), checks))));
        // The host first, or a concurrent registration would remove the other records as leftovers.
        if (!isKnown || !Boolean.TRUE.equals(registration.skipNodeUpdate())) records.addFirst(registration.toHost());
        for (OfCheck check : checks)
            if (!check.serviceId().isEmpty()
                    && !hasService(records, check.serviceId())
                    && !(isKnown && hasService(existing, check.serviceId())))
                throw new HttpException(400, "ServiceID '" + check.serviceId() + "' names no service on " + host);
        for (ExternalRecord record : records)
            if ((ExternalRecord.prefix(host) + record.localKey()).getBytes(StandardCharsets.UTF_8).length
                    > MAX_KEY_BYTES)
                throw new HttpException(400, "Node and ID are too long together: use at most 240 bytes");

        if (ExternalRecord.prefix(host).length() > MAX_PREFIX_BYTES)
            throw new HttpException(400, "Node is too long: use at most 200 bytes");

        // What is left of an earlier host of this name, after a write that raced with its deregistration.
        if (!isKnown) for (ExternalRecord record : existing) Writes.await(hosts.remove(host, record));
        for (ExternalRecord record : records) Writes.await(HttpException.orBadRequest(() -> hosts.put(host, record)));
        // A hidden service that is registered again is listed again.
        for (ExternalRecord record : registration
                .toService()
                .map(service -> select(existing, service.id(), ""))
                .orElse(List.of()))
            if (record instanceof OfResult result && result.outcome() == OfResult.Outcome.DEREGISTERED)
                Writes.await(hosts.remove(host, record));
        writes.awaitFlush();
    }

    /** Returns the ids of the checks that count for a service. */
    private static List<String> idsFor(String serviceId, List<OfCheck> checks) {
        return checks.stream()
                .filter(check ->
                        check.serviceId().isEmpty() || check.serviceId().equals(serviceId))
                .map(check -> check.check().id())
                .toList();
    }

    private static boolean hasService(List<ExternalRecord> records, String id) {
        return records.stream()
                .anyMatch(record -> record instanceof OfService found
                        && found.service().id().equals(id));
    }

    /**
     * Removes a service with its checks, or else a check, or else the whole host. Does nothing if it is unknown.
     *
     * @param serviceId empty for none
     * @param checkId empty for none
     */
    public void deregister(String host, String serviceId, String checkId) throws InterruptedException {
        hosts.reload(host);
        for (Supplier<CompletableFuture<Void>> write : deregistration(hosts, host, serviceId, checkId))
            Writes.await(write.get());
        writes.awaitFlush();
    }

    /** Returns the writes of {@link #deregister} in their order, not yet started. */
    static List<Supplier<CompletableFuture<Void>>> deregistration(
            ExternalHosts hosts, String host, String serviceId, String checkId) {
        List<ExternalRecord> records = hosts.recordsOf(host);
        List<ExternalRecord> selected = select(records, serviceId, checkId);
        Set<String> listed = new HashSet<>(); // by the services that stay
        for (ExternalRecord record : records)
            if (record instanceof OfService service && !selected.contains(service)) listed.addAll(service.checkIds());

        List<Supplier<CompletableFuture<Void>>> steps = new ArrayList<>();
        for (ExternalRecord record : selected)
            if (record instanceof OfCheck check && listed.contains(check.check().id()))
                steps.add(() -> hosts.put(host, new OfRemovedCheck(check.check().id())));
            else steps.add(() -> hosts.remove(host, record));
        // A check that is missing has no record, but is shown and so can be deregistered.
        if (serviceId.isEmpty() && listed.contains(checkId) && selected.stream().noneMatch(OfCheck.class::isInstance))
            steps.add(() -> hosts.put(host, new OfRemovedCheck(checkId)));
        for (ExternalRecord record : records)
            if (record instanceof OfRemovedCheck tombstone
                    && !listed.contains(tombstone.checkId())
                    && !selected.contains(record)) steps.add(() -> hosts.remove(host, record));
        return steps;
    }

    /** Returns the records to remove, in an order in which nothing is seen without its checks. */
    private static List<ExternalRecord> select(List<ExternalRecord> records, String serviceId, String checkId) {
        boolean isWholeHost = serviceId.isEmpty() && checkId.isEmpty();
        Set<String> checkIds = new HashSet<>();
        if (serviceId.isEmpty()) checkIds.add(checkId);
        else
            for (ExternalRecord record : records)
                if (record instanceof OfCheck check && check.serviceId().equals(serviceId))
                    checkIds.add(check.check().id());
        return records.stream()
                .filter(record -> isWholeHost
                        || switch (record) {
                            case OfHost host -> false;
                            case OfRemovedCheck tombstone -> false;
                            case OfService service -> service.service().id().equals(serviceId);
                            case OfCheck check ->
                                checkIds.contains(check.check().id());
                            case OfResult result -> checkIds.contains(result.checkId());
                        })
                .sorted(Comparator.comparingInt(record -> switch (record) {
                    case OfHost host -> 0;
                    case OfService service -> 1;
                    case OfCheck check -> 2;
                    case OfRemovedCheck tombstone -> 2;
                    case OfResult result -> 3;
                }))
                .toList();
    }
}
