package dev.grapevine.spring;

import java.util.List;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.DiscoveryClient;

/** Spring Cloud's blocking view of the {@link ServiceCatalog}. */
record GrapevineDiscoveryClient(ServiceCatalog catalog) implements DiscoveryClient {
    @Override
    public String description() {
        return "Grapevine Discovery Client";
    }

    @Override
    public List<ServiceInstance> getInstances(String serviceId) {
        return catalog.instances(serviceId);
    }

    @Override
    public List<String> getServices() {
        return catalog.services();
    }
}
