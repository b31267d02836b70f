package dev.grapevine.node.management;

import dev.grapevine.Service;
import dev.grapevine.ServiceRegistry;
import dev.grapevine.management.Paging;
import dev.grapevine.management.ServicesReport;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Reports the service instances in this node's replica. */
final class ServiceReports {
    private ServiceReports() {}

    static ServicesReport report(
            String node,
            ServiceRegistry registry,
            boolean isCurrent,
            Set<String> replaced,
            String service,
            Paging paging) {

        Set<String> names = new TreeSet<>(String.CASE_INSENSITIVE_ORDER); // as the registry finds them
        names.addAll(service.isEmpty() ? registry.names() : Set.of(service));
        PageCollector<ServiceRegistry.Instance> page = new PageCollector<>(paging);
        for (String name : names)
            for (ServiceRegistry.Instance instance : registry.find(name))
                page.add(
                        PageCollector.position(
                                instance.service().name(),
                                instance.node().name(),
                                instance.service().id()),
                        instance);
        return new ServicesReport(
                node,
                isCurrent,
                page.items().stream()
                        .map(instance -> describe(instance, replaced))
                        .toList(),
                page.total(),
                page.next());
    }

    private static ServicesReport.Instance describe(ServiceRegistry.Instance instance, Set<String> replaced) {
        Service service = instance.service();
        return new ServicesReport.Instance(
                service.name(),
                service.id(),
                instance.node().name(),
                replaced.contains(instance.node().name())
                        ? "replaced"
                        : MemberReports.label(instance.node().status()),
                instance.address(),
                service.port().orElse(0),
                service.tags(),
                MemberReports.label(instance.health()),
                Stream.concat(service.checks().stream(), instance.nodeChecks().stream())
                        .filter(check -> check.health() != Service.Health.PASSING)
                        .map(check -> check.name() + ": " + check.output())
                        .toList(),
                new TreeMap<>(service.metadata()),
                MemberReports.describe(service.checks()));
    }
}
