package dev.grapevine.agent.health;

import static dev.grapevine.agent.health.Fields.firstSet;
import static dev.grapevine.agent.health.Fields.isSet;
import static dev.grapevine.agent.health.Fields.isZero;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import dev.grapevine.Service;
import dev.grapevine.agent.http.HttpException;
import dev.grapevine.agent.http.Json;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A service definition from a client or a configuration file, with Consul's field names. Most fields are optional.
 *
 * @param name {@code Service} in the catalog's API
 * @param enableTagOverride lets others change the tags through the catalog, which rejects all writes for members
 * @param token Consul's ACL token for this service; without ACLs there is nothing for it to permit
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record Registration(
        @Nullable String id,
        @JsonAlias("service") @Nullable String name,
        @Nullable List<String> tags,
        @Nullable String address,
        @Nullable Integer port,
        @Nullable Map<String, String> meta,
        @Nullable Weights weights,
        @JsonAlias("tagged_addresses") @Nullable Map<String, TaggedAddress> taggedAddresses,
        @JsonAlias("enable_tag_override") @Nullable Boolean enableTagOverride,
        @Nullable CheckSpec check,
        @Nullable List<CheckSpec> checks,

        @JsonProperty(access = JsonProperty.Access.WRITE_ONLY) @Nullable
        String token,

        @Nullable String namespace,
        @Nullable String partition,
        @Nullable String kind,
        @Nullable Object connect,
        @Nullable Object proxy,
        @Nullable Object locality,
        @Nullable Object ports,
        @JsonAlias("socket_path") @Nullable String socketPath) {
    private static final Set<String> WILDCARDS = Set.of("0.0.0.0", "::", "[::]");

    /** Where a definition comes from. Consul reads {@code Weights} differently in each place. */
    enum Origin {
        /** An absent weight is 1. */
        FILE,
        /** An absent weight is 0, which is invalid for {@code Passing}. */
        AGENT_API,
        /** Likewise, but invalid weights count as none: Go's client sends zeros if none are set. */
        CATALOG_API
    }

    /** The instance's weight in DNS SRV records, by its health. */
    public record Weights(
            @Nullable Integer passing, @Nullable Integer warning) {}

    /** A further address of the service. */
    public record TaggedAddress(
            @Nullable String address, @Nullable Integer port) {}

    String serviceName() {
        if (!isSet(name)) throw new HttpException(400, "the service's Name is missing");
        return String.valueOf(name);
    }

    public String serviceId() {
        return firstSet(id, serviceName());
    }

    /** Returns all checks, except the empty {@code Check} that some clients send for none. */
    public List<CheckSpec> allChecks() {
        List<CheckSpec> all = new ArrayList<>();
        if (check != null && !check.isPlaceholder()) all.add(check);
        all.addAll(Json.orEmpty(checks));

        return all;
    }

    /** @throws HttpException if Consul would reject the service, or it asks for what this agent cannot do */
    void validate() {
        if (isSet(kind) && !"typical".equals(kind) || !isZero(proxy) || !isZero(connect) || hasSidecar())
            throw new HttpException(
                    501, "Connect (Kind, Proxy, Connect) is not supported: the agent is no service mesh");
        if (isSet(socketPath)) throw new HttpException(400, "SocketPath is not supported: use Address and Port");
        if (!isZero(ports)) throw new HttpException(400, "Ports is not supported: register a service for each Port");
        if (!isZero(locality)) throw new HttpException(400, "Locality is not supported: set the key 'zone' of Meta");
        Fields.requireDefault("Namespace", namespace);
        Fields.requireDefault("Partition", partition);
        if (WILDCARDS.contains(firstSet(address)))
            throw new HttpException(400, "Address " + address + " is not reachable: omit it to use the node's");
        Fields.validateMeta("Meta", meta);
    }

    /** An empty {@code SidecarService} asks for a proxy with default settings. */
    private boolean hasSidecar() {
        return connect instanceof Map<?, ?> fields
                && fields.entrySet().stream()
                        .anyMatch(field -> field.getValue() != null
                                && field.getKey().toString().matches("(?i)sidecar_?service"));
    }

    /**
     * Returns the service without its checks.
     *
     * @throws HttpException 400 if a value is outside its range
     */
    Service toService(Origin origin) {
        return HttpException.orBadRequest(() -> {
            Map<String, Service.Endpoint> tagged = new HashMap<>();
            Fields.withoutNulls(taggedAddresses)
                    .forEach((tag, at) -> tagged.put(
                            tag,
                            new Service.Endpoint(firstSet(at.address()), Objects.requireNonNullElse(at.port(), 0))));
            Service service = Service.named(serviceName())
                    .id(serviceId())
                    .address(firstSet(address))
                    .port(port == null ? 0 : port)
                    .tags(Json.orEmpty(tags).toArray(String[]::new))
                    .metadata(Fields.withoutNulls(meta))
                    .taggedAddresses(tagged);
            return withWeights(service, origin);
        });
    }

    private Service withWeights(Service service, Origin origin) {
        if (weights == null) return service;
        int absent = origin == Origin.FILE ? 1 : 0;
        try {
            return service.weight(Objects.requireNonNullElse(weights.passing(), absent))
                    .warningWeight(Objects.requireNonNullElse(weights.warning(), absent));
        } catch (IllegalArgumentException outOfRange) {
            if (origin == Origin.CATALOG_API) return service;
            throw outOfRange;
        }
    }
}
