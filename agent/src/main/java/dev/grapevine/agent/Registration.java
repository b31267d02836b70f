package dev.grapevine.agent;

import dev.grapevine.Service;
import dev.grapevine.agent.http.HttpException;
import dev.grapevine.agent.http.Json;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A service as a client registers it, or as a file describes it, with Consul's names: {@code ServiceID} or {@code
 * service_id}. Most fields may be missing.
 */
record Registration(
        @Nullable String id,
        @Nullable String name,
        @Nullable List<String> tags,
        @Nullable String address,
        @Nullable Integer port,
        @Nullable Map<String, String> meta,
        @Nullable Weights weights,
        @Nullable CheckSpec check,
        @Nullable List<CheckSpec> checks) {
    /** How many clients an instance takes, by its health. */
    record Weights(@Nullable Integer passing, @Nullable Integer warning) {}

    /** A health check to run: exactly one of {@code http}, {@code tcp}, {@code args} and {@code ttl} is set. */
    record CheckSpec(
            @Nullable String checkId,
            @Nullable String id,
            @Nullable String name,
            @Nullable String serviceId,
            @Nullable String status,
            @Nullable String notes,
            @Nullable String http,
            @Nullable String method,
            @Nullable Map<String, List<String>> header,
            @Nullable String body,
            @Nullable Boolean tlsSkipVerify,
            @Nullable Boolean disableRedirects,
            @Nullable String tcp,
            @Nullable List<String> args,
            @Nullable String script,
            @Nullable String ttl,
            @Nullable String interval,
            @Nullable String timeout,
            @Nullable Integer successBeforePassing,
            @Nullable Integer failuresBeforeWarning,
            @Nullable Integer failuresBeforeCritical,
            @Nullable String deregisterCriticalServiceAfter,
            @Nullable String grpc,
            @Nullable String udp,
            @Nullable String h2ping,
            @Nullable String osService,
            @Nullable String dockerContainerId,
            @Nullable String aliasService,
            @Nullable String aliasNode) {
        private static final Duration SHORTEST = Duration.ofSeconds(1);
        private static final Duration USUAL_LIMIT = Duration.ofSeconds(10);
        private static final Duration LONGEST = Duration.ofHours(1);

        boolean isEmpty() {
            return http == null && tcp == null && ttl == null && command().isEmpty() && others() == null;
        }

        private @Nullable String others() {
            for (String each : new String[] {grpc, udp, h2ping, osService, dockerContainerId, aliasService, aliasNode})
                if (each != null && !each.isEmpty()) return each;
            return null;
        }

        /** The id by which the check was given or added to its service; null if it is one of the service's own. */
        @Nullable
        String ownId() {
            if (isSet(checkId)) return checkId;
            if (isSet(id)) return id;
            return isSet(serviceId) && isSet(name) ? name : null;
        }

        /** @throws HttpException if this agent cannot run the check */
        void check(boolean scripts) {
            if (others() != null)
                throw new HttpException(400, "this agent runs checks by HTTP, TCP, script and TTL, and no others");
            int kinds = (isSet(http) ? 1 : 0)
                    + (isSet(tcp) ? 1 : 0)
                    + (isSet(ttl) ? 1 : 0)
                    + (command().isEmpty() ? 0 : 1);
            if (kinds != 1) throw new HttpException(400, "a check has one of HTTP, TCP, Args and TTL, not " + kinds);
            if (!command().isEmpty() && !scripts)
                throw new HttpException(
                        403, "this agent runs no scripts: its owner can allow them with checks.scripts = true");
            if (!isSet(ttl)) period();
            else if (!Durations.parse(String.valueOf(ttl)).isPositive())
                throw new HttpException(400, "the TTL '" + ttl + "' is over at once");
            limit();
            Durations.parse(deregisterCriticalServiceAfter, Duration.ZERO);
        }

        List<String> command() {
            if (args != null && !args.isEmpty()) return args;
            return isSet(script) ? List.of("/bin/sh", "-c", String.valueOf(script)) : List.of();
        }

        Duration period() {
            if (!isSet(interval)) throw new HttpException(400, "a check by HTTP, TCP or script needs an Interval");
            Duration time = Durations.parse(String.valueOf(interval));
            return time.compareTo(SHORTEST) < 0 ? SHORTEST : time;
        }

        /** How long a run may take. */
        Duration limit() {
            Duration time = Durations.parse(timeout, USUAL_LIMIT);
            return !time.isPositive() ? USUAL_LIMIT : time.compareTo(LONGEST) > 0 ? LONGEST : time;
        }

        static boolean isSet(@Nullable String text) {
            return text != null && !text.isEmpty();
        }
    }

    String serviceName() {
        if (!CheckSpec.isSet(name)) throw new HttpException(400, "a service needs a Name");
        return String.valueOf(name);
    }

    String serviceId() {
        return CheckSpec.isSet(id) ? String.valueOf(id) : serviceName();
    }

    /** All checks; clients send empty ones for what they leave out. */
    List<CheckSpec> allChecks() {
        List<CheckSpec> all = new ArrayList<>();
        if (check != null) all.add(check);
        all.addAll(Json.orEmpty(checks));
        all.removeIf(CheckSpec::isEmpty);
        return all;
    }

    /** The same with other checks. */
    Registration with(List<CheckSpec> others) {
        return new Registration(id, name, tags, address, port, meta, weights, null, others);
    }

    /** The shortest time after which a check wants the critical service removed; zero if none does. */
    private Duration expiry() {
        return allChecks().stream()
                .map(each -> Durations.parse(each.deregisterCriticalServiceAfter(), Duration.ZERO))
                .filter(Duration::isPositive)
                .min(Comparator.naturalOrder())
                .orElse(Duration.ZERO);
    }

    /** The service without its checks. */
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
        } catch (IllegalArgumentException wrong) {
            throw new HttpException(400, String.valueOf(wrong.getMessage()));
        }
    }
}
