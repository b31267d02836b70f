package dev.grapevine.agent.catalog;

import dev.grapevine.Service;
import dev.grapevine.management.MembersReport;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The hosts and services of a cluster, as an agent knows them or a member has reported them. */
public interface CatalogView {
    /** Returns all hosts, except members that have left, sorted by name. */
    List<Host> hosts();

    Optional<Host> host(String name);

    List<Service> servicesOf(Host host);

    Set<String> serviceNames();

    /** Returns all instances of a service, whatever their health. Its name may be in any case. */
    List<Instance> instances(String service);

    /** Returns the members that have failed, by name. May block. */
    Map<String, MembersReport.MemberInfo> failedMembers();
}
