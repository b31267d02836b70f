package dev.grapevine.agent.catalog;

import dev.grapevine.Grapevine;
import dev.grapevine.NodeHealth;
import dev.grapevine.Service;
import dev.grapevine.Service.Check;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.management.MembersReport;
import dev.grapevine.management.Paging;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.runtime.ExtensionHost;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * This agent's view of the cluster's nodes and services, served from memory.
 *
 * <p>Clients treat an empty result as authoritative, so none is returned before the initial sync has completed. If no
 * seed responds, non-empty results are served and all other queries fail.
 */
public final class Catalog implements CatalogView {
    /** The {@link BlockingQueryIndex} resource for the service list. */
    public static final String SERVICES = "/services";

    public static final String NODES = "/nodes";
    public static final String CHECKS = "/checks";

    /** The resource for the hosts together with the names of their services. */
    public static final String MEMBERS = "/members";

    private static final Duration COMPARE_INTERVAL = Duration.ofMillis(250);
    private static final Duration SYNC_TIMEOUT = Duration.ofSeconds(5);

    private final Grapevine node;
    private final String datacenter;
    private final @Nullable ConfirmedStatuses confirmed;
    private final Duration maxStale;
    private final ExternalHosts external;
    private final Majority majority;
    private final NearestZones zones;
    private final BlockingQueryIndex index;
    private final List<Consumer<String>> serviceListeners = new CopyOnWriteArrayList<>();
    private final List<Consumer<String>> hostListeners = new CopyOnWriteArrayList<>();
    private final Map<String, List<Object>> registrations = new HashMap<>(); // guarded by itself
    private final Map<String, Member> reported = new ConcurrentHashMap<>(); // by name, as the listeners know them
    private List<Member> compared; // confined to the periodic task once that has started
    private volatile boolean ready;
    private volatile @Nullable String syncError; // null until the first attempt has failed

    /**
     * Subscribes to the node's events and starts the initial sync.
     *
     * @param keepHealthWhenIsolated whether to ignore member failures declared while this agent is isolated
     * @param maxStale see {@link #isTooStale}
     */
    public Catalog(
            Grapevine node,
            String datacenter,
            boolean keepHealthWhenIsolated,
            Duration maxStale,
            BlockingQueryIndex index) {
        this.index = index;
        this.node = node;
        this.datacenter = datacenter;
        this.maxStale = maxStale;
        majority = new Majority(node);
        confirmed = keepHealthWhenIsolated ? new ConfirmedStatuses(node, this::onHostChanged) : null;
        external = new ExternalHosts(node, this::notifyHostListeners, this::onServiceChanged);
        node.services().onChange(this::onServiceChanged);
        node.services().onNodeChecks(this::notifyHostListeners);
        compared = node.members();
        for (Member member : compared) reported.put(member.name(), member);
        node.onMember(change -> {
            reported.put(change.member().name(), change.member());
            notifyHostListeners(change.member().name());
        });
        onService(service -> {
            index.markChanged(serviceResource(service));
            index.markChanged(CHECKS);
            if (updateRegistrations(service)) {
                index.markChanged(SERVICES);
                index.markChanged(MEMBERS);
            }
        });
        onHost(host -> {
            index.markChanged(hostResource(host));
            index.markChanged(NODES);
            index.markChanged(MEMBERS);
            index.markChanged(CHECKS);
        });
        zones = new NearestZones(node, () -> serviceNames().forEach(name -> index.markChanged(serviceResource(name))));
        external.start();
        serviceNames().forEach(this::updateRegistrations); // no event tells of those that exist already
        node.every(COMPARE_INTERVAL, this::compareMembers);
        sync();
    }

    /** Returns the {@link BlockingQueryIndex} resource for the instances of a service. */
    public static String serviceResource(String service) {
        return service.toLowerCase(Locale.ROOT);
    }

    /** Returns the {@link BlockingQueryIndex} resource for a host without its services. */
    public static String hostResource(String host) {
        return NODES + "/" + host.toLowerCase(Locale.ROOT);
    }

    public Grapevine node() {
        return node;
    }

    public Majority majority() {
        return majority;
    }

    /** Returns whether Consul in this agent's place would know a leader. */
    public boolean hasLeader(NodeHealth health) {
        return ready && health.isCurrent() && !majority.isLost();
    }

    public ExternalHosts external() {
        return external;
    }

    public String datacenter() {
        return datacenter;
    }

    public BlockingQueryIndex index() {
        return index;
    }

    /** Returns whether an instance has come, gone or changed, other than in its health. */
    private boolean updateRegistrations(String service) {
        synchronized (registrations) {
            List<Object> now =
                    instances(service).stream().map(Instance::registration).toList();
            String key = serviceResource(service);
            return now.isEmpty() ? registrations.remove(key) != null : !now.equals(registrations.put(key, now));
        }
    }

    /** Adds a listener for the name of a service whose {@link #instances} may have changed. It must not block. */
    public void onService(Consumer<String> listener) {
        serviceListeners.add(listener);
    }

    /** Adds a listener for the name of a {@link #host} that may have changed. It must not block. */
    public void onHost(Consumer<String> listener) {
        hostListeners.add(listener);
    }

    private void onServiceChanged(String service) {
        for (Consumer<String> listener : serviceListeners) listener.accept(service);
    }

    private void notifyHostListeners(String host) {
        for (Consumer<String> listener : hostListeners) listener.accept(host);
    }

    /** Reports the changes that cause no event, such as a member that is first heard of as failed. */
    private void compareMembers() {
        List<Member> members = node.members();
        if (members.equals(compared)) return;
        compared = members;
        reported.keySet().retainAll(members.stream().map(Member::name).collect(Collectors.toSet()));
        for (Member member : members) {
            if (member.equals(reported.put(member.name(), member))) continue;
            onHostChanged(member.name());
            for (Service hidden : external.servicesOf(member.name())) onServiceChanged(hidden.name());
        }
    }

    private void onHostChanged(String host) {
        notifyHostListeners(host);
        for (Service service : node.services().of(host)) onServiceChanged(service.name());
    }

    /**
     * Returns whether to refuse clients that have not said how stale an answer may be. An isolated agent still answers,
     * since it declares the others failed; nothing corrects the data of one that lags among live peers.
     */
    public boolean isTooStale(NodeHealth health) {
        return health.has(NodeHealth.Kind.STATE_LAGGING)
                && health.staleness().compareTo(maxStale) > 0
                && !health.has(NodeHealth.Kind.ISOLATED)
                && !health.has(NodeHealth.Kind.NOT_JOINED);
    }

    private void sync() {
        node.initialSync(SYNC_TIMEOUT).whenComplete((result, failure) -> {
            if (failure == null) ready = true;
            else if (!node.isClosed()) {
                Throwable cause = Objects.requireNonNullElse(failure.getCause(), failure);
                syncError = String.valueOf(cause.getMessage()).replaceFirst("^.* timed out after \\d+ ms: ", "");
                sync();
            }
        });
    }

    /** Returns whether the initial sync has completed. */
    public boolean isReady() {
        return ready;
    }

    /**
     * Returns whether a result may be served.
     *
     * @param found whether the result contains what the client looked for, and so is useful even without a sync
     */
    public boolean canServe(boolean found) {
        return ready || found && syncError != null && node.liveMembers() == 1;
    }

    /** Returns what keeps this agent out of the cluster or from its data, if anything. */
    public Optional<String> error() {
        return node.health()
                .reason(NodeHealth.Kind.NAME_CONFLICT)
                .map(NodeHealth.Reason::message)
                .or(() -> ready
                        ? Optional.empty()
                        : Optional.of("the initial sync has not completed: "
                                + Objects.requireNonNullElse(syncError, "the agent has just started")));
    }

    /** Returns all hosts, except members that have left, sorted by name. */
    @Override
    public List<Host> hosts() {
        return merge(memberHosts(), external.hosts(), Comparator.comparing(Host::name));
    }

    private static <T> List<T> merge(List<T> sorted, List<T> others, Comparator<T> order) {
        return others.isEmpty()
                ? sorted
                : Stream.concat(sorted.stream(), others.stream()).sorted(order).toList();
    }

    private List<Host> memberHosts() {
        return node.members().stream()
                .filter(member -> member.status() != Status.LEFT)
                .map(member -> hostOf(member, node.services().nodeChecks(member.name())))
                .toList();
    }

    /** Returns the host with this name, in any case. */
    @Override
    public Optional<Host> host(String name) {
        return Optional.of(name)
                .filter(Member::isValidName)
                .flatMap(node::member)
                .filter(member -> member.status() != Status.LEFT)
                .map(member -> hostOf(member, node.services().nodeChecks(name)))
                .or(() -> external.host(name))
                .or(() -> memberHosts().stream()
                        .filter(host -> host.name().equalsIgnoreCase(name))
                        .findFirst());
    }

    private Host hostOf(Member member, List<Check> checks) {
        return Host.of(confirmed == null ? member : confirmed.apply(member), checks);
    }

    /** Returns the services of a host, sorted by id. */
    @Override
    public List<Service> servicesOf(Host host) {
        return host.member() == null
                ? external.servicesOf(host.name())
                : node.services().of(host.name());
    }

    /** Returns the names of all services in ascending order, in each spelling that an instance uses. */
    @Override
    public Set<String> serviceNames() {
        Set<String> names = new TreeSet<>(node.services().names());
        names.addAll(external.serviceNames());
        return names;
    }

    /** Returns all instances of a service, whatever their health, sorted by host and id. Its name may be in any case. */
    @Override
    public List<Instance> instances(String service) {
        List<Instance> ofMembers = node.services().find(service).stream()
                .map(instance -> new Instance(hostOf(instance.node(), instance.nodeChecks()), instance.service()))
                .toList();
        return merge(
                ofMembers,
                external.instances(service),
                Comparator.comparing(instance -> instance.host().name()));
    }

    /**
     * Returns the instances in the nearest zone that has a usable one, starting with this agent's. Returns all if this
     * agent has no zone, or knows the distance to no such zone.
     */
    public List<Instance> preferNearestZone(List<Instance> instances, Predicate<Instance> isUsable) {
        return zones.select(instances, isUsable);
    }

    /** Returns the tags of the matching instances, by service name. */
    public Map<String, Collection<String>> serviceTags(Predicate<Instance> filter) {
        Map<String, Collection<String>> tags = new TreeMap<>();
        for (String name : serviceNames())
            for (Instance instance : instances(name))
                if (instance.service().name().equals(name) && filter.test(instance))
                    tags.computeIfAbsent(name, key -> new TreeSet<>())
                            .addAll(instance.service().tags());
        return tags;
    }

    @Override
    public Map<String, MembersReport.MemberInfo> failedMembers() {
        return Paging.all(
                        page -> ExtensionHost.of(node)
                                .management("the dashboard")
                                .ask(new ManagementRequest.Members("failed", page)),
                        MembersReport::next)
                .stream()
                .flatMap(page -> page.members().stream())
                .collect(Collectors.toMap(MembersReport.MemberInfo::name, member -> member));
    }
}
