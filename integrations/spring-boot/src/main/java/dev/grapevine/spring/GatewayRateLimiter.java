package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import dev.grapevine.coordination.RateLimit;
import dev.grapevine.coordination.RateLimiter;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.ApplicationArguments;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.handler.NoUnboundElementsBindHandler;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;
import org.springframework.cloud.gateway.config.GatewayProperties;
import org.springframework.cloud.gateway.event.FilterArgsEvent;
import org.springframework.cloud.gateway.filter.FilterDefinition;
import org.springframework.cloud.gateway.route.RouteDefinition;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.http.HttpHeaders;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/**
 * The rate limiter of Spring Cloud Gateway's {@code RequestRateLimiter} filter. It has a token bucket for each route and key, which
 * all instances of the gateway share, and it blocks no thread. Its arguments and response headers are those of Gateway's Redis
 * limiter, and a refusal also has {@code Retry-After}.
 *
 * <pre>
 * filters:
 *   - name: RequestRateLimiter
 *     args: {grapevine-rate-limiter.replenishRate: 10, grapevine-rate-limiter.burstCapacity: 20}
 * </pre>
 *
 * <p>It is the bean {@code grapevineGatewayRateLimiter}, and the filter's default unless the application has another limiter.
 * {@link RateLimiter} says what happens in a failure. Thread-safe.
 */
public final class GatewayRateLimiter
        implements org.springframework.cloud.gateway.filter.ratelimit.RateLimiter<GatewayRateLimiter.Config>,
                ApplicationListener<FilterArgsEvent>,
                ApplicationRunner {
    private static final String PREFIX = "grapevine-rate-limiter";
    private static final String REDIS_PREFIX = "redis-rate-limiter";

    /** The limit of one route. In a route's properties, each name begins with {@code grapevine-rate-limiter.}. */
    public static final class Config {
        private long replenishRate;
        private @Nullable Long burstCapacity;
        private long requestedTokens = 1;
        private boolean failOpen = true;
        private boolean includeHeaders = true;

        /** Creates a limit that still needs its {@link #setReplenishRate rate}. */
        public Config() {}

        /** Sets how many tokens return to a bucket each second, from 1 to a million. It has no default. */
        public Config setReplenishRate(long tokens) {
            replenishRate = tokens;
            return this;
        }

        /** Sets how many tokens a bucket holds, at least 1; by default those of one second. */
        public Config setBurstCapacity(long tokens) {
            burstCapacity = tokens;
            return this;
        }

        /** Sets how many tokens a request takes, from 1, which is the default, to the burst capacity. */
        public Config setRequestedTokens(long tokens) {
            requestedTokens = tokens;
            return this;
        }

        /** Sets whether the limit {@linkplain RateLimit#failsOpen fails open}, as it does by default. Otherwise it needs a quorum. */
        public Config setFailOpen(boolean failsOpen) {
            failOpen = failsOpen;
            return this;
        }

        /** Sets whether responses have the {@code X-RateLimit-*} headers, as they do by default. */
        public Config setIncludeHeaders(boolean includes) {
            includeHeaders = includes;
            return this;
        }

        private RateLimit toRateLimit() {
            if (replenishRate < 1) throw new IllegalArgumentException("replenishRate must be at least 1");
            long burst = burstCapacity == null ? replenishRate : burstCapacity;
            if (requestedTokens < 1 || requestedTokens > burst)
                throw new IllegalArgumentException(
                        "requestedTokens must be from 1 to the burstCapacity of " + burst + ": " + requestedTokens);
            RateLimit limit = RateLimit.of(replenishRate, Duration.ofSeconds(1)).withBurst(burst);
            return failOpen ? limit : limit.failClosed();
        }
    }

    private record Opened(RateLimit limit, RateLimiter limiter) {}

    private final Grapevine node;
    private final ApplicationContext context;
    private final Map<String, Config> configs = new ConcurrentHashMap<>();
    private final Map<String, Opened> opened = new ConcurrentHashMap<>();

    GatewayRateLimiter(Grapevine node, ApplicationContext context) {
        this.node = node;
        this.context = context;
        context.getBeanProvider(GatewayProperties.class).ifAvailable(GatewayRateLimiter::checkIds);
    }

    /** Gateway gives a route without an id a random one, so each instance would have buckets of its own. */
    private static void checkIds(GatewayProperties gateway) {
        for (RouteDefinition route : gateway.getRoutes())
            if (route.getId() == null && (isLimited(route.getFilters()) || isLimited(gateway.getDefaultFilters())))
                throw new InvalidPropertyException(
                        GatewayProperties.PREFIX + ".routes",
                        "the route to " + route.getUri() + " needs an id, by which the instances share its rate limit");
    }

    private static boolean isLimited(List<FilterDefinition> filters) {
        return filters.stream().anyMatch(filter -> hasArguments(filter.getArgs(), PREFIX));
    }

    private static boolean hasArguments(Map<String, ?> arguments, String prefix) {
        return arguments.keySet().stream().anyMatch(name -> name.startsWith(prefix + "."));
    }

    /** Takes a route's limit from the arguments of its filter, whenever Gateway builds its routes. */
    @Override
    public void onApplicationEvent(FilterArgsEvent event) {
        String route = event.getRouteId();
        if (hasArguments(event.getArgs(), PREFIX)) {
            Binder binder = new Binder(new MapConfigurationPropertySource(event.getArgs()));
            try {
                Config config = binder.bindOrCreate(
                        PREFIX, Bindable.of(Config.class), new NoUnboundElementsBindHandler(BindHandler.DEFAULT));
                limitOf(route, config);
                configs.put(route, config);
            } catch (BindException e) {
                throw invalid(
                        route, NestedExceptionUtils.getMostSpecificCause(e).getMessage());
            }
        } else if (hasArguments(event.getArgs(), REDIS_PREFIX) && isOnlyLimiter())
            throw invalid(route, "there is no Redis limiter, so rename the arguments " + REDIS_PREFIX + ".*");
    }

    private boolean isOnlyLimiter() {
        return context.getBeanNamesForType(org.springframework.cloud.gateway.filter.ratelimit.RateLimiter.class).length
                == 1;
    }

    /** Opens the limits of the known routes, so that a mistake stops the start, and readiness waits for the group. */
    @Override
    public void run(ApplicationArguments arguments) {
        configs.forEach((route, config) -> open(route, limitOf(route, config)));
    }

    /** Fails with an {@link IllegalArgumentException} if the route has no valid limit. */
    @Override
    public Mono<Response> isAllowed(String route, String key) {
        return Mono.defer(() -> {
            Config config = configs.get(route);
            if (config == null) throw invalid(route, "replenishRate is not set");
            RateLimit limit = limitOf(route, config);
            return limiterOf(route, limit)
                    .flatMap(limiter -> Mono.fromFuture(limiter.tryAcquire(key, config.requestedTokens), true))
                    .map(decision -> respond(decision, config, limit));
        });
    }

    /** The first limit that appears after the start opens the group, and waits for it. */
    private Mono<RateLimiter> limiterOf(String route, RateLimit limit) {
        Opened known = opened.get(route);
        return known != null && known.limit.equals(limit)
                ? Mono.just(known.limiter)
                : Mono.fromCallable(() -> open(route, limit)).subscribeOn(Schedulers.boundedElastic());
    }

    private RateLimiter open(String route, RateLimit limit) {
        RateLimiter limiter =
                RateLimiterRegistrar.groupFor(limit.failsOpen(), node, context).rateLimiter("gateway/" + route, limit);
        opened.put(route, new Opened(limit, limiter));
        return limiter;
    }

    private static Response respond(RateLimiter.Decision decision, Config config, RateLimit limit) {
        Map<String, String> headers = new LinkedHashMap<>();
        if (config.includeHeaders) {
            headers.put("X-RateLimit-Remaining", Long.toString(decision.remaining()));
            headers.put("X-RateLimit-Replenish-Rate", Long.toString(limit.permits()));
            headers.put("X-RateLimit-Burst-Capacity", Long.toString(limit.burst()));
            headers.put("X-RateLimit-Requested-Tokens", Long.toString(config.requestedTokens));
        }
        if (!decision.isAllowed())
            headers.put(HttpHeaders.RETRY_AFTER, RefusedRequests.retryAfterHeader(decision.retryAfter()));
        return new Response(decision.isAllowed(), headers);
    }

    private static RateLimit limitOf(String route, Config config) {
        try {
            return config.toRateLimit();
        } catch (IllegalArgumentException e) {
            throw invalid(route, e.getMessage());
        }
    }

    private static InvalidPropertyException invalid(String route, @Nullable String reason) {
        return new InvalidPropertyException(PREFIX + " of the route " + route, String.valueOf(reason));
    }

    /** Returns the limits by the ids of their routes. Gateway's Java DSL adds to this map. */
    @Override
    public Map<String, Config> getConfig() {
        return configs;
    }

    @Override
    public Class<Config> getConfigClass() {
        return Config.class;
    }

    @Override
    public Config newConfig() {
        return new Config();
    }
}
