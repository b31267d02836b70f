package dev.grapevine.agent.health;

import dev.grapevine.Service;
import dev.grapevine.Service.Check;
import dev.grapevine.Service.Health;
import dev.grapevine.agent.catalog.Catalog;
import dev.grapevine.agent.catalog.Host;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Mirrors the health of another service or node, as the catalog has it. */
final class AliasCheck {
    private AliasCheck() {}

    static CheckResult run(CheckDefinition alias, Catalog catalog) {
        String node = Fields.firstSet(alias.spec().aliasNode(), catalog.node().name());
        String serviceId = Fields.firstSet(alias.spec().aliasService());
        Host host = catalog.host(node).orElse(null);
        if (host == null) return new CheckResult(Health.CRITICAL, "unknown node " + node);
        if (!host.isLive()) return new CheckResult(Health.CRITICAL, "node " + node + " has failed");
        boolean isLocal = host.name().equals(catalog.node().name());
        List<Check> checks = new ArrayList<>(host.checks());
        // Aliases would keep each other critical forever. One of this node counts for all its services anyway.
        if (isLocal) checks.removeIf(check -> check.type().equals(CheckType.ALIAS.label()));
        if (!serviceId.isEmpty()) {
            Optional<Service> service = catalog.servicesOf(host).stream()
                    .filter(candidate -> candidate.id().equals(serviceId))
                    .findFirst();
            if (service.isEmpty()) return new CheckResult(Health.CRITICAL, "no service " + serviceId + " on " + node);
            checks.addAll(service.get().checks());
        }
        // An alias that counted itself would stay critical forever.
        if (isLocal) checks.removeIf(check -> check.id().equals(alias.id()));
        return checks.stream()
                .filter(check -> check.health() != Health.PASSING)
                .max(Comparator.comparing(Check::health))
                .map(check -> new CheckResult(
                        check.health(),
                        "aliased check '" + check.name() + "' is failing: "
                                + Fields.firstSet(check.output(), check.notes())))
                .orElse(new CheckResult(Health.PASSING, "all checks are passing"));
    }
}
