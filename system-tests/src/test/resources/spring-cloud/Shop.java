package shop;

import dev.grapevine.Arbiter;
import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.Ring;
import dev.grapevine.RingOptions;
import dev.grapevine.RpcMethod;
import dev.grapevine.Service;
import dev.grapevine.Topic;
import dev.grapevine.coordination.Coordination;
import dev.grapevine.coordination.Schedule;
import dev.grapevine.membership.Member;
import dev.grapevine.spring.GrapevineCustomizer;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.annotation.Bean;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/** Uses every feature once a second, and has bugs that a request switches on. */
@SpringBootApplication
@EnableCaching
@RestController
public class Shop {
    private final Grapevine node;
    private final LwwMap<String> carts;
    private final LwwMap<String> reports;
    private final Map<String, CompletableFuture<Void>> hangs = new ConcurrentHashMap<>();

    public static void main(String[] args) {
        SpringApplication.run(Shop.class, args);
    }

    Shop(Grapevine node, CacheManager caches) {
        this.node = node;
        carts = node.state().lwwMap("carts", Codec.STRING);
        reports = node.state().lwwMap("reports", Codec.STRING);
        Ring jobs = node.ring("jobs", RingOptions.exclusive(3));
        Topic<String> orders = node.topic("orders", Codec.STRING);
        RpcMethod<String, String> quote = node.rpc().method("quote", Codec.STRING, Codec.STRING);
        Cache prices = caches.getCache("prices");

        Coordination group = Coordination.open(node, "shop", RingOptions.exclusive(3));
        group.jobs().schedule("audit", Schedule.fixedRate(Duration.ofSeconds(1)), run -> {
            if (carts.get("corrupt").isPresent()) throw new IllegalStateException("a cart is corrupt");
            if (carts.get("unpayable").isPresent())
                group.lock("payments").withLock(Duration.ofSeconds(1), lease -> {
                    throw new IllegalStateException("a cart cannot be paid");
                });
        });
        carts.onChange(change -> callBackend("listener"));
        orders.onMessage(order -> callBackend("subscriber"));
        quote.onRequest(request -> {
            callBackend("handler");
            request.respond("400");
        });
        node.every(Duration.ofSeconds(1), () -> {
            String now = node.name() + " at " + Instant.now();
            if (jobs.owns("report")) reports.put("last", now);
            carts.put(now, "tea", Duration.ofSeconds(10));
            orders.publish(now);
            prices.evict("tea");
            for (Member member : node.members()) if (member.isLive()) quote.request(member.name(), "tea");
        });
    }

    @Bean
    static GrapevineCustomizer files() {
        return builder -> builder.seedProvider(node -> Files.readAllLines(Path.of("peers")))
                .arbiter(new FileArbiter(Path.of("../arbiter")));
    }

    /** Keeps each record in a file. */
    record FileArbiter(Path directory) implements Arbiter {
        @Override
        public synchronized Optional<String> read(String key) throws IOException {
            try (FileChannel lock = lock()) {
                return stored(file(key));
            }
        }

        @Override
        public synchronized boolean compareAndSet(String key, String expected, String value) throws IOException {
            try (FileChannel lock = lock()) {
                if (!Objects.equals(stored(file(key)).orElse(null), expected)) return false;
                Files.writeString(file(key), value);
                return true;
            }
        }

        private Path file(String key) {
            return directory.resolve(key.replace('/', '-'));
        }

        private static Optional<String> stored(Path file) throws IOException {
            return Files.exists(file) ? Optional.of(Files.readString(file)) : Optional.empty();
        }

        private FileChannel lock() throws IOException {
            return FileChannel.open(directory.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE)
                    .lock()
                    .channel();
        }
    }

    private void callBackend(String caller) {
        hangs.getOrDefault(caller, CompletableFuture.completedFuture(null)).join();
    }

    /** Says who ran the singleton job last, and when. */
    @GetMapping("/report")
    public String report() {
        return reports.get("last").orElse("never");
    }

    @PostMapping("/bugs/hang/{caller}")
    public void hang(@PathVariable String caller) {
        hangs.putIfAbsent(caller, new CompletableFuture<>());
    }

    @PostMapping("/bugs/carts/{count}")
    public void abandonCarts(@PathVariable int count) {
        for (int i = 0; i < count; i++) carts.put("abandoned/" + i, "x".repeat(10_000));
    }

    @PostMapping("/bugs/corrupt-cart")
    public void corruptCart() {
        carts.put("corrupt", "");
    }

    @PostMapping("/bugs/unpayable-cart")
    public void addUnpayableCart() {
        carts.put("unpayable", "");
    }

    @PostMapping("/bugs/services")
    public void leakServices() {
        Service export = Service.named("export").metadata(Map.of("schema", "x".repeat(100_000)));
        for (int i = 0; ; i++) {
            var write = node.services().register(export.id("export-" + i));
            if (write.exceptionally(rejected -> null).join() == null) return;
        }
    }

    @PostMapping("/bugs/failing-check")
    public void failCheck() {
        Service.Check check = new Service.Check("disk", "disk", Service.Health.CRITICAL, "full");
        node.services().register(Service.named("export").id("export-0").with(check));
    }

    @PostMapping("/bugs/close")
    public void closeNode() {
        node.close();
    }

    @DeleteMapping("/bugs")
    public void undoBugs() {
        hangs.values().forEach(hang -> hang.complete(null));
        hangs.clear();
        for (String key : carts.keys()) carts.remove(key);
        for (int i = node.services().find("export").size(); i >= 0; i--) node.services().deregister("export-" + i);
    }
}
