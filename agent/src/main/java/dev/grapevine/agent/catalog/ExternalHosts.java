package dev.grapevine.agent.catalog;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.Service;
import dev.grapevine.agent.catalog.ExternalRecord.OfCheck;
import dev.grapevine.agent.catalog.ExternalRecord.OfResult;
import dev.grapevine.agent.http.Json;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.runtime.ExtensionHost;
import dev.grapevine.runtime.ExternalInstance;
import dev.grapevine.state.Namespaces;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The hosts without an agent, which all agents share in a last-writer-wins map. Thread-safe. */
public final class ExternalHosts {
    private static final Logger LOG = LoggerFactory.getLogger(ExternalHosts.class);
    private static final Duration STALE_RETENTION = Duration.ofDays(7); // a result may outlive its check

    private final Grapevine node;
    private final LwwMap<byte[]> map;
    private final Consumer<String> onHost;
    private final Consumer<String> onService;
    // All guarded by this. Hosts are keyed by their prefix.
    private final Map<String, Map<String, ExternalRecord>> records = new HashMap<>();
    private final Map<String, ExternalHost> hosts = new HashMap<>();
    private final Map<String, Set<String>> hostsByService = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    private List<Member> members = List.of();
    private Set<String> memberNames = Set.of(); // of members, in lower case
    private volatile long version;

    /** The listeners get the names of the hosts and services that have changed. */
    ExternalHosts(Grapevine node, Consumer<String> onHost, Consumer<String> onService) {
        this.node = node;
        this.map = node.state().lwwMap(Namespaces.EXTERNAL_SERVICES, Codec.BYTES);
        this.onHost = onHost;
        this.onService = onService;
    }

    void start() {
        map.onChange(change -> refresh(change.key()));
        map.keys().forEach(this::refresh);
        ExtensionHost.of(node).reportExternalServices(this::report);
        node.onMember(
                change -> servicesOf(change.member().name()).forEach(service -> onService.accept(service.name())));
    }

    /**
     * Writes a record. Readers on this agent see it once the future completes.
     *
     * @return fails if a limit of the replicated state is exceeded
     */
    public CompletableFuture<Void> put(String host, ExternalRecord record) {
        String key = ExternalRecord.prefix(host) + record.localKey();
        byte[] value = Json.write(record);
        CompletableFuture<?> write = record instanceof OfResult result
                ? map.put(key, value, STALE_RETENTION.plusMillis(result.staleMillis() - result.checkedMillis()))
                : map.put(key, value);
        return write.thenRunAsync(() -> refresh(key), Thread::startVirtualThread);
    }

    /** Deletes a record; see {@link #put}. */
    public CompletableFuture<Void> remove(String host, ExternalRecord record) {
        String key = ExternalRecord.prefix(host) + record.localKey();
        return map.remove(key).thenRunAsync(() -> refresh(key), Thread::startVirtualThread);
    }

    /** Returns the records of a host, whose name may be in any case. */
    public synchronized List<ExternalRecord> recordsOf(String host) {
        return List.copyOf(
                records.getOrDefault(ExternalRecord.prefix(host), Map.of()).values());
    }

    /** Reads the records of a host from the replica now, since the listener tells of a change a moment later. */
    public void reload(String host) {
        map.keys(ExternalRecord.prefix(host)).forEach(this::refresh);
        forgetDeleted(ExternalRecord.prefix(host));
    }

    /** Returns a number that changes with each record. */
    public long version() {
        return version;
    }

    /** Returns whether a member has this name, in any case. A member hides the external host of its name. */
    public synchronized boolean isMember(String name) {
        List<Member> current = node.members();
        if (!current.equals(members)) {
            members = current;
            memberNames = current.stream()
                    .filter(member -> member.status() != Status.LEFT)
                    .map(member -> member.name().toLowerCase(Locale.ROOT))
                    .collect(Collectors.toSet());
        }
        return memberNames.contains(name.toLowerCase(Locale.ROOT));
    }

    /** Returns the hosts that no member hides, in no order. */
    public synchronized List<Host> hosts() {
        return visible(hosts.keySet()).map(ExternalHost::host).toList();
    }

    /** Returns the host with this name, in any case, unless a member hides it. */
    public synchronized Optional<Host> host(String name) {
        return visible(Set.of(ExternalRecord.prefix(name)))
                .map(ExternalHost::host)
                .findFirst();
    }

    synchronized List<Service> servicesOf(String name) {
        return servicesOf(hosts.get(ExternalRecord.prefix(name)));
    }

    private static List<Service> servicesOf(@Nullable ExternalHost host) {
        return host == null ? List.of() : List.copyOf(host.services().values());
    }

    synchronized List<String> serviceNames() {
        return visible(hosts.keySet())
                .flatMap(host -> host.services().values().stream())
                .map(Service::name)
                .toList();
    }

    synchronized List<Instance> instances(String name) {
        return visible(hostsByService.getOrDefault(name, Set.of()))
                .flatMap(host -> host.services().values().stream()
                        .filter(service -> service.name().equalsIgnoreCase(name))
                        .map(service -> new Instance(host.host(), service)))
                .toList();
    }

    private synchronized List<ExternalInstance> report() {
        return hostsByService.keySet().stream()
                .flatMap(name -> instances(name).stream())
                .map(each -> new ExternalInstance(
                        each.host().name(),
                        each.address(),
                        each.service(),
                        each.host().checks()))
                .toList();
    }

    private Stream<ExternalHost> visible(Set<String> prefixes) {
        return prefixes.stream()
                .map(hosts::get)
                .filter(host -> host != null && !isMember(host.host().name()));
    }

    /** Re-reads one entry from the replica instead of applying an event, so the order of events does not matter. */
    private void refresh(String key) {
        String prefix = key.substring(0, key.indexOf('/') + 1);
        synchronized (this) {
            ExternalRecord record =
                    map.get(key).map(bytes -> parse(key, prefix, bytes)).orElse(null);
            Map<String, ExternalRecord> own = records.computeIfAbsent(prefix, unused -> new HashMap<>());
            ExternalRecord previous = record == null ? own.remove(key) : own.put(key, record);
            if (own.isEmpty()) records.remove(prefix);
            if (Objects.equals(previous, record)) return;
            if (!(record instanceof OfResult)) version = version + 1;
        }
        rebuild(prefix);
    }

    /** Reads the stored results again. They age, and their agents fail and return, without a write. */
    public void reevaluate() {
        List<String> prefixes;
        synchronized (this) {
            prefixes = List.copyOf(records.keySet());
        }
        for (String prefix : prefixes) {
            forgetDeleted(prefix);
            rebuild(prefix);
        }
    }

    /** The listener hears nothing of a key that came and went, but a read in between may have found it. */
    private void forgetDeleted(String prefix) {
        List<String> keys;
        synchronized (this) {
            keys = List.copyOf(records.getOrDefault(prefix, Map.of()).keySet());
        }
        for (String key : keys) if (!map.asMap().containsKey(key)) refresh(key);
    }

    /** Returns every agent's result of each check of a host. */
    public List<OfResult> resultsOf(String host) {
        return recordsOf(host).stream()
                .filter(OfResult.class::isInstance)
                .map(OfResult.class::cast)
                .toList();
    }

    /** Returns the result of a check that counts now. */
    public Optional<OfResult> resultOf(String host, OfCheck check) {
        return reader().select(check, resultsOf(host));
    }

    private ExternalResults reader() {
        return new ExternalResults(
                node.name(),
                node.member(node.name()).map(OfResult::idOf).orElse(0),
                result -> Optional.of(result.agent())
                        .filter(Member::isValidName)
                        .flatMap(node::member)
                        .filter(member -> member.isLive() && member.generation() == result.generation())
                        .isPresent(),
                System.currentTimeMillis());
    }

    private void rebuild(String prefix) {
        ExternalHost before;
        ExternalHost after;
        synchronized (this) {
            after = ExternalHost.of(records.getOrDefault(prefix, Map.of()).values(), reader());
            if (Objects.equals(after, hosts.get(prefix))) return;
            before = after == null ? hosts.remove(prefix) : hosts.put(prefix, after);
            for (Service service : servicesOf(before))
                hostsByService.computeIfPresent(
                        service.name(), (name, on) -> on.remove(prefix) && on.isEmpty() ? null : on);
            for (Service service : servicesOf(after))
                hostsByService
                        .computeIfAbsent(service.name(), name -> new HashSet<>())
                        .add(prefix);
            version = version + 1;
        }
        notifyListeners(before, after);
        notifyListeners(after, before);
    }

    /** Reports what {@code host} has and {@code other} has not. */
    private void notifyListeners(@Nullable ExternalHost host, @Nullable ExternalHost other) {
        if (host == null) return;
        Map<String, Service> unchanged = Map.of();
        if (other != null && other.host().equals(host.host())) unchanged = other.services();
        else onHost.accept(host.host().name());
        for (Service service : host.services().values())
            if (!service.equals(unchanged.get(service.id()))) onService.accept(service.name());
    }

    /** Returns null for what a peer wrote that this release cannot read. */
    private static @Nullable ExternalRecord parse(String key, String prefix, byte[] bytes) {
        try {
            ExternalRecord record = Json.read(bytes, ExternalRecord.class);
            String own = record instanceof ExternalRecord.OfHost host ? ExternalRecord.prefix(host.name()) : prefix;
            return key.equals(own + record.localKey()) ? record : null;
        } catch (RuntimeException e) {
            LOG.debug("cannot read the external record {}: {}", key, e.toString());
            return null;
        }
    }
}
