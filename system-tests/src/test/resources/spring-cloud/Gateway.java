package gateway;

import dev.grapevine.spring.GatewayRateLimiter;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.cloud.gateway.filter.ratelimit.KeyResolver;
import org.springframework.cloud.gateway.route.RouteLocator;
import org.springframework.cloud.gateway.route.builder.RouteLocatorBuilder;
import org.springframework.context.annotation.Bean;
import reactor.core.publisher.Mono;

@SpringBootApplication
public class Gateway {
    public static void main(String[] args) {
        SpringApplication.run(Gateway.class, args);
        System.out.println("ready");
    }

    @Bean
    KeyResolver user() {
        return exchange -> Mono.justOrEmpty(exchange.getRequest().getQueryParams().getFirst("user"));
    }

    /** A limit in the Java DSL. */
    @Bean
    RouteLocator routes(RouteLocatorBuilder builder) {
        return builder.routes()
                .route("search", route -> route.path("/search")
                        .filters(filters -> filters.requestRateLimiter()
                                .rateLimiter(GatewayRateLimiter.class, limit -> limit.setReplenishRate(7))
                                .and())
                        .uri("forward:/actuator/health/ping"))
                .build();
    }
}
