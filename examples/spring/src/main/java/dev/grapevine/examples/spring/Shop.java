package dev.grapevine.examples.spring;

import dev.grapevine.examples.spring.orders.OrdersApplication;
import dev.grapevine.examples.spring.storefront.StorefrontApplication;
import java.util.Map;
import org.springframework.boot.builder.SpringApplicationBuilder;

/** Starts one instance of a service, so that one jar and one image serve the whole shop. */
public final class Shop {
    private static final Map<String, Class<?>> SERVICES =
            Map.of("orders", OrdersApplication.class, "storefront", StorefrontApplication.class);

    private Shop() {}

    /** @param args the service's name, and Spring Boot's options */
    public static void main(String[] args) {
        Class<?> service = args.length == 0 ? null : SERVICES.get(args[0]);
        if (service == null) {
            System.err.println("usage: Shop orders|storefront [--PROPERTY=VALUE ...]");
            System.exit(2);
        } else {
            new SpringApplicationBuilder(service)
                    .properties("spring.application.name=" + args[0])
                    .run(args);
        }
    }
}
