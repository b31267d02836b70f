package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import java.net.URI;
import java.util.Map;
import org.springframework.cloud.client.serviceregistry.Registration;

/** The application's own instance, as Spring Cloud's {@link Registration}. Its port is 0 until the web server has started. */
final class LocalRegistration implements Registration {
    private final Grapevine node;
    private final LocalService local;

    LocalRegistration(Grapevine node, LocalService local) {
        this.node = node;
        this.local = local;
    }

    @Override
    public String getInstanceId() {
        return ServiceCatalog.instanceId(node.name(), local.name());
    }

    @Override
    public String getServiceId() {
        return local.name();
    }

    @Override
    public String getHost() {
        return ServiceCatalog.uriHost(
                local.address().isEmpty()
                        ? node.member(node.name()).orElseThrow().address().host()
                        : local.address());
    }

    @Override
    public int getPort() {
        return local.port();
    }

    @Override
    public boolean isSecure() {
        return Boolean.parseBoolean(getMetadata().get(LocalService.SECURE));
    }

    @Override
    public URI getUri() {
        return URI.create((isSecure() ? "https://" : "http://") + getHost() + ":" + getPort());
    }

    @Override
    public Map<String, String> getMetadata() {
        return Map.copyOf(local.metadata());
    }
}
