package dev.grapevine.agent.api;

import dev.grapevine.Service;
import dev.grapevine.agent.catalog.Catalog;
import dev.grapevine.agent.catalog.Host;
import dev.grapevine.agent.catalog.Instance;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/** Compares the catalog with its previous state, in batches, so that a burst costs one comparison and few events. */
final class CatalogWatcher {
    private static final Duration BATCH_INTERVAL = Duration.ofMillis(250);

    private record InstanceKey(String host, String id) {}

    private final Catalog catalog;
    private final Set<String> changedHosts = ConcurrentHashMap.newKeySet();
    private final Set<String> changedServices = ConcurrentHashMap.newKeySet();
    // The previous state, by name in lower case; confined to the periodic task once that has started.
    private final Map<String, Host> hosts = new HashMap<>();
    private final Map<String, Map<InstanceKey, Instance>> services = new HashMap<>();
    private boolean synced;

    private CatalogWatcher(Catalog catalog) {
        this.catalog = catalog;
    }

    /** Reports changes until the node is closed. What the initial sync brings is not a change. */
    static void start(Catalog catalog, Consumer<CatalogChange> listener) {
        CatalogWatcher watcher = new CatalogWatcher(catalog);
        catalog.onHost(watcher.changedHosts::add);
        catalog.onService(watcher.changedServices::add);
        watcher.compare();
        catalog.node()
                .every(
                        BATCH_INTERVAL,
                        () -> CatalogChange.summarized(watcher.compare()).forEach(listener));
    }

    private List<CatalogChange> compare() {
        boolean wasSynced = synced;
        synced = catalog.isReady();
        if (synced && !wasSynced) { // the notifications of the sync may still be on their way
            for (Host host : catalog.hosts()) changedHosts.add(host.name());
            changedServices.addAll(catalog.serviceNames());
        }
        List<CatalogChange> changes = new ArrayList<>();
        for (String host : drain(changedHosts)) compareHost(host, changes);
        for (String service : drain(changedServices)) compareService(service, changes);
        if (!wasSynced) changes.removeIf(change -> !catalog.node().name().equals(change.host()));
        return changes;
    }

    private static Set<String> drain(Set<String> names) {
        Set<String> drained = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
        for (String name : List.copyOf(names)) if (names.remove(name)) drained.add(name);
        return drained;
    }

    private void compareHost(String name, List<CatalogChange> changes) {
        Host host = catalog.host(name).orElse(null);
        String key = name.toLowerCase(Locale.ROOT);
        Host before = host == null ? hosts.remove(key) : hosts.put(key, host);
        CatalogChange.ofHost(before, host).ifPresent(changes::add);
        if (host != null && before != null && host.health() != before.health())
            for (Service service : catalog.servicesOf(host)) changedServices.add(service.name());
    }

    private void compareService(String name, List<CatalogChange> changes) {
        Map<InstanceKey, Instance> now = new LinkedHashMap<>();
        for (Instance instance : catalog.instances(name))
            now.put(new InstanceKey(instance.host().name(), instance.service().id()), instance);
        String key = name.toLowerCase(Locale.ROOT);
        Map<InstanceKey, Instance> previous = now.isEmpty() ? services.remove(key) : services.put(key, now);
        Map<InstanceKey, Instance> before = previous == null ? new HashMap<>() : previous;
        now.forEach((id, instance) ->
                CatalogChange.ofInstance(before.remove(id), instance).ifPresent(changes::add));
        for (Instance gone : before.values())
            CatalogChange.ofInstance(gone, null).ifPresent(changes::add);
    }
}
