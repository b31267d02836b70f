package dev.grapevine.agent.catalog;

import dev.grapevine.Service;
import dev.grapevine.core.Address;
import dev.grapevine.management.CheckInfo;
import dev.grapevine.management.MembersReport.MemberInfo;
import dev.grapevine.management.ServicesReport;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.membership.Tags;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** The catalog of a client that is no member, from a member's reports. It knows an external host only by its services. Immutable. */
public final class ReportedCatalog implements CatalogView {
    private final Map<String, Host> hosts = new TreeMap<>();
    private final Map<String, MemberInfo> failed = new HashMap<>();
    private final Map<String, List<Service>> byHost = new HashMap<>();
    private final Map<String, List<Instance>> byService = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);

    public ReportedCatalog(List<MemberInfo> members, List<ServicesReport.Instance> instances) {
        members.forEach(this::add);
        instances.forEach(this::add);
    }

    private void add(MemberInfo info) {
        Status status = Status.valueOf(info.status().toUpperCase(Locale.ROOT));
        if (status == Status.LEFT) return;
        if (status == Status.FAILED) failed.put(info.name(), info);
        Address address = Objects.requireNonNull(Address.parse(info.address(), 0));
        Member member = new Member(
                info.name(), 0, 0, status, address, Tags.of(info.tags()), 1, 1); // a catalog shows no versions
        hosts.put(
                info.name(),
                Host.of(
                        member,
                        info.checks().stream().map(ReportedCatalog::check).toList()));
    }

    private void add(ServicesReport.Instance info) {
        if (info.memberStatus().equals("external"))
            hosts.computeIfAbsent(
                    info.member(),
                    name -> new Host(name, List.of(info.address()), Map.of(), List.of(), null, "", Map.of()));
        Host host = hosts.get(info.member());
        if (host == null) return; // it has joined between the two reports
        Service service = Service.named(info.service())
                .id(info.id())
                .address(info.address())
                .port(info.port())
                .tags(info.tags().toArray(String[]::new))
                .metadata(info.metadata());
        for (CheckInfo check : info.checks()) service = service.with(check(check));
        byHost.computeIfAbsent(host.name(), name -> new ArrayList<>()).add(service);
        byService.computeIfAbsent(service.name(), name -> new ArrayList<>()).add(new Instance(host, service));
    }

    private static Service.Check check(CheckInfo info) {
        return new Service.Check(
                info.id(),
                info.name(),
                Service.Health.valueOf(info.health().toUpperCase(Locale.ROOT)),
                info.output(),
                info.type(),
                info.notes());
    }

    @Override
    public List<Host> hosts() {
        return List.copyOf(hosts.values());
    }

    @Override
    public Optional<Host> host(String name) {
        return Optional.ofNullable(hosts.get(name));
    }

    @Override
    public List<Service> servicesOf(Host host) {
        return List.copyOf(byHost.getOrDefault(host.name(), List.of()));
    }

    @Override
    public Set<String> serviceNames() {
        return Set.copyOf(byService.keySet());
    }

    @Override
    public List<Instance> instances(String service) {
        return List.copyOf(byService.getOrDefault(service, List.of()));
    }

    @Override
    public Map<String, MemberInfo> failedMembers() {
        return Map.copyOf(failed);
    }
}
