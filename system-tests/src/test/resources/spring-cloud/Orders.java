package orders;

import com.github.benmanes.caffeine.cache.Caffeine;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.annotation.Bean;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/** The service. The same code runs with Grapevine and with Eureka. */
@SpringBootApplication
@EnableCaching
@RestController
public class Orders {
    public static void main(String[] args) {
        SpringApplication.run(Orders.class, args);
        System.out.println("ready");
    }

    @Bean
    static Caffeine<Object, Object> caffeine() {
        return Caffeine.newBuilder()
                .executor(Runnable::run)
                .removalListener((key, value, cause) -> System.out.println("evicted " + key + " at " + micros()));
    }

    private static long micros() {
        return ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now());
    }

    /** Takes long enough that a shutdown finds requests in flight. */
    @PostMapping("/orders")
    public String order() throws InterruptedException {
        Thread.sleep(100);
        return "ordered";
    }

    @GetMapping("/prices/{product}")
    @Cacheable("prices")
    public String price(@PathVariable String product) {
        return "loaded at " + micros();
    }

    /** Returns the time just before the eviction. */
    @PostMapping("/prices/{product}")
    @CacheEvict("prices")
    public String change(@PathVariable String product) {
        return Long.toString(micros());
    }
}
