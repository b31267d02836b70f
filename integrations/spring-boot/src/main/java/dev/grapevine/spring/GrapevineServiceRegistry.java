package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import dev.grapevine.Service;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.cloud.client.serviceregistry.Registration;
import org.springframework.cloud.client.serviceregistry.ServiceRegistry;

/**
 * Spring Cloud's {@link ServiceRegistry}. The application's own registration is listed only while the application is
 * ready. Any other becomes a further service of this node at once.
 */
final class GrapevineServiceRegistry implements ServiceRegistry<Registration> {
    private final Grapevine node;
    private final ServiceRegistrar registrar;
    private final Map<String, Service> others = new HashMap<>(); // by id; guarded by the lock
    private final NodeLock lock;

    GrapevineServiceRegistry(Grapevine node, ServiceRegistrar registrar) {
        this.node = node;
        this.lock = new NodeLock(node);
        this.registrar = registrar;
    }

    @Override
    public void register(@Nullable Registration registration) {
        Objects.requireNonNull(registration, "registration must not be null");
        if (registration instanceof LocalRegistration) registrar.setWanted(true);
        else put(convert(registration));
    }

    @Override
    public void deregister(@Nullable Registration registration) {
        lock.run(() -> {
            Objects.requireNonNull(registration, "registration must not be null");
            if (registration instanceof LocalRegistration) registrar.setWanted(false);
            else if (others.remove(idOf(registration)) != null && !node.isClosed())
                node.services().deregister(idOf(registration)).join();
        });
    }

    @Override
    public void setStatus(Registration registration, String status) {
        lock.run(() -> {
            String code = StatusCheck.parse(status);
            Service service = others.get(idOf(registration));
            if (registration instanceof LocalRegistration) registrar.setStatus(code);
            else if (service != null) put(service.with(StatusCheck.ofOperator(code)));
            else throw new IllegalArgumentException(idOf(registration) + " is not registered");
        });
    }

    /** Returns {@code UP}, {@code DOWN} or {@code OUT_OF_SERVICE}. */
    @Override
    @SuppressWarnings("unchecked") // the interface leaves the type to the caller
    public <T> T getStatus(Registration registration) {
        return lock.call(() -> {
            if (registration instanceof LocalRegistration) return (T) registrar.status();
            Service service = others.get(idOf(registration));
            return (T) (service == null ? StatusCheck.DOWN : StatusCheck.statusOf(service));
        });
    }

    @Override
    public void close() {} // the registrar deregisters all services of the node at shutdown

    private void put(Service service) {
        lock.run(() -> {
            dev.grapevine.ServiceRegistry.validate(service);
            node.services().registerUntilRestart(service).join();
            others.put(service.id(), service);
        });
    }

    private static Service convert(Registration registration) {
        Map<String, String> metadata = new HashMap<>(Objects.requireNonNullElse(registration.getMetadata(), Map.of()));
        if (registration.isSecure()) metadata.put(LocalService.SECURE, "true");
        return Service.named(registration.getServiceId())
                .id(idOf(registration))
                .address(registration.getHost())
                .port(registration.getPort())
                .metadata(metadata);
    }

    private static String idOf(Registration registration) {
        return Objects.requireNonNullElse(
                registration.getInstanceId(),
                registration.getServiceId() + ":" + registration.getHost() + ":" + registration.getPort());
    }
}
