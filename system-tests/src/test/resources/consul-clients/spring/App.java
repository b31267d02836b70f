package shop;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.context.environment.EnvironmentChangeEvent;
import org.springframework.context.event.EventListener;

@SpringBootApplication
public class App {
    public static void main(String[] args) throws Exception {
        var context = SpringApplication.run(App.class, args);
        DiscoveryClient client = context.getBean(DiscoveryClient.class);
        while (client.getInstances("shop").isEmpty() || client.getInstances("till").isEmpty()) Thread.sleep(100);
        System.out.println("found itself, the till, and the color " + context.getEnvironment().getProperty("color"));
    }

    @EventListener
    void onRefresh(EnvironmentChangeEvent event) {
        System.out.println("refreshed " + event.getKeys());
    }
}
