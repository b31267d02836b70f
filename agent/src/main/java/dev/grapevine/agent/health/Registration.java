package dev.grapevine.agent.health;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonIgnore;
import dev.grapevine.Service;
import dev.grapevine.agent.http.HttpException;
import dev.grapevine.agent.http.Json;
import dev.grapevine.core.GoDuration;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A service definition from a client or the configuration file, with Consul's field names. Most fields are optional.
 */
public record Registration(
        @Nullable String id,
        @Nullable String name,
        @Nullable List<String> tags,
        @Nullable String address,
        @Nullable Integer port,
        @Nullable Map<String, String> meta,
        @Nullable Weights weights,
        @Nullable CheckSpec check,
        @Nullable List<CheckSpec> checks) {
    /** The instance's weight in DNS SRV records, by its health. */
    public record Weights(
            @Nullable Integer passing, @Nullable Integer warning) {}

    /** A check definition. Exactly one of {@code http}, {@code tcp}, {@code args} and {@code ttl} is set. */
    public record CheckSpec(
            @JsonAlias("check_id") @Nullable String checkId,
            @Nullable String id,
            @Nullable String name,
            @JsonAlias("service_id") @Nullable String serviceId,
            @Nullable String status,
            @Nullable String notes,
            @Nullable String http,
            @Nullable String method,
            @Nullable Map<String, List<String>> header,
            @Nullable String body,
            @JsonAlias("tls_skip_verify") @Nullable Boolean tlsSkipVerify,
            @JsonAlias("disable_redirects") @Nullable Boolean disableRedirects,
            @Nullable String tcp,
            @Nullable List<String> args,
            @Nullable String script,
            @Nullable String ttl,
            @Nullable String interval,
            @Nullable String timeout,
            @JsonAlias("success_before_passing") @Nullable Integer successBeforePassing,
            @JsonAlias("failures_before_warning") @Nullable Integer failuresBeforeWarning,
            @JsonAlias("failures_before_critical") @Nullable Integer failuresBeforeCritical,

            @JsonAlias("deregister_critical_service_after") @Nullable
            String deregisterCriticalServiceAfter,

            @Nullable String grpc,
            @Nullable String udp,
            @Nullable String h2ping,
            @JsonAlias("os_service") @Nullable String osService,
            @JsonAlias("docker_container_id") @Nullable String dockerContainerId,
            @JsonAlias("alias_service") @Nullable String aliasService,
            @JsonAlias("alias_node") @Nullable String aliasNode) {
        private static final Duration MIN_INTERVAL = Duration.ofSeconds(1);
        private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(10);
        private static final Duration MAX_TIMEOUT = Duration.ofHours(1);

        @JsonIgnore
        boolean isEmpty() {
            return http == null && tcp == null && ttl == null && command().isEmpty() && unsupportedTarget() == null;
        }

        private @Nullable String unsupportedTarget() {
            for (String target :
                    new String[] {grpc, udp, h2ping, osService, dockerContainerId, aliasService, aliasNode})
                if (target != null && !target.isEmpty()) return target;
            return null;
        }

        /** Returns the id that the client chose or that derives from the name; null if the check is to be numbered. */
        @Nullable
        String explicitId() {
            if (isSet(checkId)) return checkId;
            if (isSet(id)) return id;
            return isSet(serviceId) && isSet(name) ? name : null;
        }

        /**
         * Validates this definition.
         *
         * @throws HttpException if this agent cannot or may not run the check
         */
        void validate(boolean allowScripts) {
            if (unsupportedTarget() != null)
                throw new HttpException(
                        400, "unsupported check type: only HTTP, TCP, script and TTL checks are supported");
            int kinds = (isSet(http) ? 1 : 0)
                    + (isSet(tcp) ? 1 : 0)
                    + (isSet(ttl) ? 1 : 0)
                    + (command().isEmpty() ? 0 : 1);
            if (kinds != 1)
                throw new HttpException(400, "a check needs exactly one of HTTP, TCP, Args and TTL, but has " + kinds);
            if (!command().isEmpty() && !allowScripts)
                throw new HttpException(403, "script checks are disabled: set checks.scripts = true");
            if (!isSet(ttl)) intervalDuration();
            else if (!ttlDuration().isPositive()) throw new HttpException(400, "TTL must be positive: " + ttl);
            timeoutDuration();
            deregisterAfter();
        }

        public List<String> command() {
            if (args != null && !args.isEmpty()) return args;
            return isSet(script) ? List.of("/bin/sh", "-c", String.valueOf(script)) : List.of();
        }

        Duration intervalDuration() {
            if (!isSet(interval)) throw new HttpException(400, "an HTTP, TCP or script check needs an Interval");
            Duration parsed = parse("Interval", interval);
            return parsed.compareTo(MIN_INTERVAL) < 0 ? MIN_INTERVAL : parsed;
        }

        /** Returns the timeout of one run. */
        Duration timeoutDuration() {
            Duration parsed = parse("Timeout", timeout);
            return !parsed.isPositive() ? DEFAULT_TIMEOUT : parsed.compareTo(MAX_TIMEOUT) > 0 ? MAX_TIMEOUT : parsed;
        }

        Duration ttlDuration() {
            return parse("TTL", ttl);
        }

        Duration deregisterAfter() {
            return parse("DeregisterCriticalServiceAfter", deregisterCriticalServiceAfter);
        }
        /** Parses a duration field; returns zero if it is not set. */
        private static Duration parse(String field, @Nullable String text) {
            if (text == null || text.isEmpty()) return Duration.ZERO;
            try {
                return Duration.ofNanos(GoDuration.parse(text));
            } catch (IllegalArgumentException e) {
                throw new HttpException(400, field + " must be a duration such as 10s or 1m30s: '" + text + "'");
            }
        }

        public static boolean isSet(@Nullable String text) {
            return text != null && !text.isEmpty();
        }
    }

    String serviceName() {
        if (!CheckSpec.isSet(name)) throw new HttpException(400, "the service's Name is missing");
        return String.valueOf(name);
    }

    public String serviceId() {
        return CheckSpec.isSet(id) ? String.valueOf(id) : serviceName();
    }

    /** Returns all checks, except the empty ones that some clients send as placeholders. */
    public List<CheckSpec> allChecks() {
        List<CheckSpec> all = new ArrayList<>();
        if (check != null) all.add(check);
        all.addAll(Json.orEmpty(checks));
        all.removeIf(CheckSpec::isEmpty);
        return all;
    }

    /** Returns a copy with different checks. */
    Registration withChecks(List<CheckSpec> newChecks) {
        return new Registration(id, name, tags, address, port, meta, weights, null, newChecks);
    }

    /** Returns the shortest {@code DeregisterCriticalServiceAfter} of any check; zero if none sets it. */
    private Duration expiry() {
        return allChecks().stream()
                .map(CheckSpec::deregisterAfter)
                .filter(Duration::isPositive)
                .min(Comparator.naturalOrder())
                .orElse(Duration.ZERO);
    }

    /** Returns the service without its checks. */
    Service service() {
        Map<String, String> metadata = new HashMap<>(meta == null ? Map.of() : meta);
        metadata.values().removeIf(Objects::isNull);
        try {
            return Service.named(serviceName())
                    .id(serviceId())
                    .address(address == null ? "" : address)
                    .port(port == null ? 0 : port)
                    .tags(Json.orEmpty(tags).toArray(String[]::new))
                    .metadata(metadata)
                    .expiry(expiry())
                    .weight(weights == null || weights.passing() == null ? 1 : weights.passing());
        } catch (IllegalArgumentException e) {
            throw new HttpException(400, String.valueOf(e.getMessage()));
        }
    }
}
