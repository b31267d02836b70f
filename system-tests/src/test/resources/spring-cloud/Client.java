package client;

import java.net.http.HttpClient;
import java.time.Duration;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.cloud.client.loadbalancer.LoadBalanced;
import org.springframework.context.annotation.Bean;
import org.springframework.http.client.JdkClientHttpRequestFactory;
import org.springframework.web.client.RestClient;

/** Sends 40 requests per second to http://orders, without retries, and prints when each went where, and how it ended. */
@SpringBootApplication
public class Client {
    private static final ThreadLocal<Integer> PORT = ThreadLocal.withInitial(() -> 0);

    @Bean
    @LoadBalanced
    RestClient.Builder loadBalanced() {
        var factory = new JdkClientHttpRequestFactory(
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build());
        factory.setReadTimeout(Duration.ofSeconds(30));
        return RestClient.builder().requestFactory((uri, method) -> {
            PORT.set(uri.getPort());
            return factory.createRequest(uri, method);
        });
    }

    public static void main(String[] args) throws InterruptedException {
        RestClient client = SpringApplication.run(Client.class, args)
                .getBean("loadBalanced", RestClient.Builder.class)
                .build();
        System.out.println("ready");
        send(client); // the first request creates the load balancer, which would hold up all others
        while (true) {
            Thread.startVirtualThread(() -> send(client));
            Thread.sleep(25);
        }
    }

    private static void send(RestClient client) {
        long at = System.currentTimeMillis();
        String outcome = "ok";
        try {
            client.post().uri("http://orders/orders").retrieve().toBodilessEntity();
        } catch (RuntimeException e) {
            outcome = e.toString();
        }
        System.out.println("request " + at + " " + PORT.get() + " " + outcome);
    }
}
