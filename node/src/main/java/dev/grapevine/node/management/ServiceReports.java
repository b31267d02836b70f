package dev.grapevine.node.management;

import dev.grapevine.Service;
import dev.grapevine.ServiceRegistry;
import dev.grapevine.management.Paging;
import dev.grapevine.management.ServicesReport;
import dev.grapevine.runtime.ExternalInstance;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Reports the service instances in this node's replica. */
final class ServiceReports {
    private ServiceReports() {}

    static ServicesReport report(
            String node,
            ServiceRegistry registry,
            List<ExternalInstance> external,
            boolean isCurrent,
            Set<String> replaced,
            String service,
            Paging paging) {

        Set<String> names = new TreeSet<>(String.CASE_INSENSITIVE_ORDER); // as the registry finds them
        names.addAll(service.isEmpty() ? registry.names() : Set.of(service));
        PageCollector<Supplier<ServicesReport.Instance>> page = new PageCollector<>(paging);
        for (String name : names)
            for (ServiceRegistry.Instance instance : registry.find(name))
                page.add(position(instance.service(), instance.node().name()), () -> describe(instance, replaced));
        for (ExternalInstance instance : external)
            if (service.isEmpty() || service.equalsIgnoreCase(instance.service().name()))
                page.add(position(instance.service(), instance.host()), () -> describe(instance));
        return new ServicesReport(
                node, isCurrent, page.items().stream().map(Supplier::get).toList(), page.total(), page.next());
    }

    private static String position(Service service, String host) {
        return PageCollector.position(service.name(), host, service.id());
    }

    private static ServicesReport.Instance describe(ServiceRegistry.Instance instance, Set<String> replaced) {
        String member = instance.node().name();
        String status = replaced.contains(member)
                ? "replaced"
                : MemberReports.label(instance.node().status());
        return describe(
                instance.service(), member, status, instance.address(), instance.health(), instance.nodeChecks());
    }

    /** No other report has the checks of an external host, so they count as those of each of its services. */
    private static ServicesReport.Instance describe(ExternalInstance instance) {
        Service service = instance.service();
        for (Service.Check check : instance.hostChecks()) service = service.with(check);
        return describe(service, instance.host(), "external", instance.address(), service.health(), List.of());
    }

    private static ServicesReport.Instance describe(
            Service service,
            String host,
            String status,
            String address,
            Service.Health health,
            List<Service.Check> hostChecks) {
        return new ServicesReport.Instance(
                service.name(),
                service.id(),
                host,
                status,
                address,
                service.port().orElse(0),
                service.tags(),
                MemberReports.label(health),
                Stream.concat(service.checks().stream(), hostChecks.stream())
                        .filter(check -> check.health() != Service.Health.PASSING)
                        .map(check -> check.name() + ": " + check.output())
                        .toList(),
                new TreeMap<>(service.metadata()),
                MemberReports.describe(service.checks()));
    }
}
