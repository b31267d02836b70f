package dev.grapevine.agent.catalog;

import dev.grapevine.Service;
import dev.grapevine.Service.Check;
import dev.grapevine.Service.Health;
import dev.grapevine.agent.catalog.ExternalRecord.OfCheck;
import dev.grapevine.agent.catalog.ExternalRecord.OfHost;
import dev.grapevine.agent.catalog.ExternalRecord.OfRemovedCheck;
import dev.grapevine.agent.catalog.ExternalRecord.OfResult;
import dev.grapevine.agent.catalog.ExternalRecord.OfService;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A host without an agent, put together from its records.
 *
 * @param services with their checks, by id
 */
record ExternalHost(Host host, SortedMap<String, Service> services) {
    /** Returns null if the record of the host itself is missing. */
    static @Nullable ExternalHost of(Collection<ExternalRecord> records, ExternalResults reader) {
        OfHost host = null;
        SortedMap<String, Service> services = new TreeMap<>();
        SortedMap<String, OfCheck> checks = new TreeMap<>();
        Map<String, List<OfResult>> results = new HashMap<>();
        Set<String> removed = new HashSet<>();
        for (ExternalRecord record : records)
            switch (record) {
                case OfHost found -> host = found;
                case OfService found -> services.put(found.service().id(), found.service());
                case OfCheck found -> checks.put(found.check().id(), found);
                case OfRemovedCheck found -> removed.add(found.checkId());
                case OfResult found ->
                    results.computeIfAbsent(found.checkId(), id -> new ArrayList<>())
                            .add(found);
            }
        if (host == null) return null;
        for (ExternalRecord record : records)
            if (record instanceof OfService found)
                for (String checkId : found.checkIds())
                    if (!checks.containsKey(checkId) && !removed.contains(checkId))
                        services.computeIfPresent(
                                found.service().id(), (id, service) -> service.with(missing(checkId)));
        List<Check> hostChecks = new ArrayList<>();
        for (OfCheck registered : checks.values()) {
            OfResult result = reader.select(
                            registered, results.getOrDefault(registered.check().id(), List.of()))
                    .orElse(null);
            Check check = result == null ? registered.check() : reader.apply(registered.check(), result);
            if (registered.serviceId().isEmpty()) hostChecks.add(check);
            else if (result != null && reader.hidesService(result)) services.remove(registered.serviceId());
            else services.computeIfPresent(registered.serviceId(), (id, service) -> service.with(check));
        }
        return new ExternalHost(
                new Host(
                        host.name(),
                        List.of(host.address()),
                        host.meta(),
                        List.copyOf(hostChecks),
                        null,
                        host.id(),
                        host.taggedAddresses()),
                services);
    }

    private static Check missing(String id) {
        return new Check(
                id,
                id,
                Health.CRITICAL,
                "the check is missing, as after a concurrent deregistration: register the service again");
    }
}
