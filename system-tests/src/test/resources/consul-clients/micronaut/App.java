package shop;

import io.micronaut.discovery.DiscoveryClient;
import io.micronaut.runtime.Micronaut;
import reactor.core.publisher.Mono;

public class App {
    public static void main(String[] args) throws Exception {
        var context = Micronaut.run(App.class, args);
        DiscoveryClient client = context.getBean(DiscoveryClient.class);
        while (Mono.from(client.getInstances("till")).block().isEmpty()) Thread.sleep(100);
        System.out.println("found the till, and the color " + context.getProperty("color", String.class).orElse("none"));
    }
}
