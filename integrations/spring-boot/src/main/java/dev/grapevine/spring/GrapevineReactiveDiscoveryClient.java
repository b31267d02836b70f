package dev.grapevine.spring;

import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.ReactiveDiscoveryClient;
import reactor.core.publisher.Flux;

/** Spring Cloud's reactive view of the {@link ServiceCatalog}. */
record GrapevineReactiveDiscoveryClient(ServiceCatalog catalog) implements ReactiveDiscoveryClient {
    @Override
    public String description() {
        return "Grapevine Reactive Discovery Client";
    }

    @Override
    public Flux<ServiceInstance> getInstances(String serviceId) {
        return Flux.defer(() -> Flux.fromIterable(catalog.instances(serviceId)));
    }

    @Override
    public Flux<String> getServices() {
        return Flux.defer(() -> Flux.fromIterable(catalog.services()));
    }
}
