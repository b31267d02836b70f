package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import dev.grapevine.Service;
import dev.grapevine.ServiceRegistry.Instance;
import dev.grapevine.Subscription;
import dev.grapevine.membership.Status;
import dev.grapevine.runtime.ExtensionHost;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;
import org.springframework.cloud.client.DefaultServiceInstance;
import org.springframework.cloud.client.ServiceInstance;

/** The healthy instances of each service as Spring Cloud's types. Events keep it current, so a lookup never blocks. */
final class ServiceCatalog implements AutoCloseable {
    /** The metadata key for the name of the member that hosts an instance. */
    static final String MEMBER = "grapevine.member";

    private final Grapevine node;
    private final @Nullable String zone;
    private final Map<String, List<ServiceInstance>> byName =
            new ConcurrentSkipListMap<>(String.CASE_INSENSITIVE_ORDER);
    private final Subscription subscription;
    private volatile Runnable listener = () -> {};

    /** @param zone whose instances are listed first */
    ServiceCatalog(Grapevine node, @Nullable String zone) {
        this.node = node;
        this.zone = zone;
        subscription = ExtensionHost.of(node)
                .listenInternally(() -> node.services().onChange(name -> {
                    if (refresh(name)) listener.run();
                }));
        node.services().names().forEach(this::refresh);
    }

    @Nullable
    String zone() {
        return zone;
    }

    void onChange(Runnable listener) {
        this.listener = listener;
    }

    List<ServiceInstance> instances(String service) {
        return byName.getOrDefault(service, List.of());
    }

    /** Returns the services that have a healthy instance. */
    List<String> services() {
        return List.copyOf(byName.keySet());
    }

    /** Returns whether the instances have changed. */
    private synchronized boolean refresh(String name) {
        List<Instance> all = node.services().find(name).stream()
                .filter(instance -> instance.service().port().isPresent())
                .toList();
        List<Instance> healthy = all.stream()
                .filter(instance -> instance.health() == Service.Health.PASSING)
                .toList();
        if (healthy.isEmpty())
            healthy = all.stream().filter(ServiceCatalog::mayBeOverloaded).toList();
        // A suspect has just missed a probe. Avoiding it costs little, unless it is all there is.
        List<Instance> alive = healthy.stream()
                .filter(instance -> instance.node().status() == Status.ALIVE)
                .toList();
        List<ServiceInstance> now = (alive.isEmpty() ? healthy : alive)
                .stream()
                        .map(ServiceCatalog::convert)
                        .sorted(Comparator.comparing(instance -> !isInOwnZone(instance)))
                        .toList();
        List<ServiceInstance> before = now.isEmpty() ? byName.remove(name) : byName.put(name, now);
        return !now.equals(Objects.requireNonNullElse(before, List.of()));
    }

    private static boolean mayBeOverloaded(Instance instance) {
        return instance.health() == Service.Health.WARNING
                && Service.Health.of(instance.nodeChecks()) == Service.Health.PASSING
                && StatusCheck.passesButForServer(instance.service());
    }

    private boolean isInOwnZone(ServiceInstance instance) {
        Map<String, String> metadata = instance.getMetadata();
        return zone != null && metadata != null && zone.equalsIgnoreCase(metadata.get(LocalService.ZONE));
    }

    private static ServiceInstance convert(Instance instance) {
        Service service = instance.service();
        Map<String, String> metadata = new TreeMap<>(service.metadata());
        metadata.put(MEMBER, instance.node().name());
        String zone = instance.node().tags().asMap().get(LocalService.ZONE);
        if (zone != null) metadata.putIfAbsent(LocalService.ZONE, zone);
        metadata.putIfAbsent("weight", Integer.toString(service.weight()));
        return new DefaultServiceInstance(
                instanceId(instance.node().name(), service.id()),
                service.name(),
                uriHost(instance.address()),
                service.port().orElseThrow(),
                Boolean.parseBoolean(metadata.get(LocalService.SECURE)),
                Collections.unmodifiableMap(metadata));
    }

    static String instanceId(String member, String serviceId) {
        return member + ":" + serviceId;
    }

    /** Spring Cloud puts the host into URIs as it is, so an IPv6 address needs its brackets. */
    static String uriHost(String address) {
        return address.contains(":") && !address.startsWith("[") ? "[" + address + "]" : address;
    }

    @Override
    public void close() {
        subscription.close();
    }
}
