package dev.grapevine.examples.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.examples.spring.orders.OrdersApplication;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.SpringApplication;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.web.client.RestClient;

@Tag("smoke")
class OneInstanceIT {
    @Test
    void anOrderServiceStartsAloneAndKeepsAPrice() {
        try (ConfigurableApplicationContext orders = SpringApplication.run(
                OrdersApplication.class,
                "--spring.application.name=orders",
                "--server.port=0",
                "--grapevine.coordination.startup-timeout=0")) {
            RestClient http = RestClient.create(
                    "http://127.0.0.1:" + orders.getEnvironment().getProperty("local.server.port"));

            http.put().uri("/prices/tea/400").retrieve().toBodilessEntity();

            assertThat(http.get().uri("/prices/tea").retrieve().body(String.class))
                    .isEqualTo("400");
        }
    }
}
