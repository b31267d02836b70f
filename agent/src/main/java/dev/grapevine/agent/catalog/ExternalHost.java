package dev.grapevine.agent.catalog;

import dev.grapevine.Service;
import dev.grapevine.Service.Check;
import dev.grapevine.agent.catalog.ExternalRecord.OfCheck;
import dev.grapevine.agent.catalog.ExternalRecord.OfHost;
import dev.grapevine.agent.catalog.ExternalRecord.OfResult;
import dev.grapevine.agent.catalog.ExternalRecord.OfService;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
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
    static @Nullable ExternalHost of(Collection<ExternalRecord> records) {
        OfHost host = null;
        SortedMap<String, Service> services = new TreeMap<>();
        SortedMap<String, OfCheck> checks = new TreeMap<>();
        Map<String, OfResult> results = new HashMap<>();
        for (ExternalRecord record : records)
            switch (record) {
                case OfHost found -> host = found;
                case OfService found -> services.put(found.service().id(), found.service());
                case OfCheck found -> checks.put(found.check().id(), found);
                case OfResult found -> results.put(found.checkId(), found);
            }
        if (host == null) return null;
        List<Check> hostChecks = new ArrayList<>();
        for (OfCheck registered : checks.values()) {
            Check check = withResult(registered, results.get(registered.check().id()));
            if (registered.serviceId().isEmpty()) hostChecks.add(check);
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

    private static Check withResult(OfCheck registered, @Nullable OfResult result) {
        Check check = registered.check();
        return result == null
                        || result.definitionHash() != registered.definition().hashCode()
                ? check
                : new Check(check.id(), check.name(), result.health(), result.output(), check.type(), check.notes());
    }
}
