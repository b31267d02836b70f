package accounts;

import dev.grapevine.spring.CurrentLock;
import dev.grapevine.spring.GrapevineJob;
import dev.grapevine.spring.GrapevineListener;
import dev.grapevine.spring.GrapevineLock;
import dev.grapevine.spring.GrapevineRateLimit;
import jakarta.servlet.http.HttpSession;
import org.springframework.aot.AotDetector;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/** Has each of the starter's annotations. */
@SpringBootApplication
@EnableCaching
public class Accounts {
    public static void main(String[] args) {
        SpringApplication.run(Accounts.class, args);
        System.out.println("ahead of time: " + AotDetector.useGeneratedArtifacts());
        System.out.println("ready");
    }

    record Payment(long cents) {}

    @RestController
    static class Pages {
        @PostMapping("/accounts/{id}")
        @GrapevineRateLimit(name = "changes", key = "#id")
        @GrapevineLock(name = "account", key = "#id")
        String change(@PathVariable String id) {
            return CurrentLock.lease().toString();
        }

        @GetMapping("/accounts/{id}")
        @Cacheable("accounts")
        String load(@PathVariable String id) {
            return "loaded at " + System.nanoTime();
        }

        @PostMapping("/login")
        void logIn(HttpSession session) {
            session.setAttribute("user", "ann");
        }

        @GrapevineJob(name = "interest", fixedRate = "1s")
        void payInterest() {
            System.out.println("paid interest");
        }

        @GrapevineListener("payments")
        void onPayment(Payment payment) {
            System.out.println("received " + payment);
        }
    }
}
