package dev.grapevine.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.Topic;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.cache.autoconfigure.CacheAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.cache.Cache;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.CachePut;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.caffeine.CaffeineCacheManager;
import org.springframework.cache.interceptor.SimpleKey;
import org.springframework.context.ApplicationContext;

/** Two applications with Spring Boot's own Caffeine configuration. */
class ClusterCacheIT {
    private static final Map<String, String> DATABASE = new ConcurrentHashMap<>();

    private final ApplicationContextRunner application = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(
                    GrapevineAutoConfiguration.class,
                    ClusterCacheAutoConfiguration.class,
                    CacheAutoConfiguration.class))
            .withUserConfiguration(Prices.class)
            .withPropertyValues("grapevine.cluster=shop");

    @EnableCaching
    static class Prices {
        private final AtomicInteger loads = new AtomicInteger();

        public int loads() {
            return loads.get();
        }

        private String load(String product, Runnable afterReading) {
            loads.incrementAndGet();
            String price = DATABASE.getOrDefault(product, "none");
            afterReading.run();
            return price;
        }

        @Cacheable(cacheNames = "prices", key = "#p0")
        public String get(String product, Runnable afterReading) {
            return load(product, afterReading);
        }

        @Cacheable(cacheNames = "prices", key = "#p0", sync = true)
        public String getOnce(String product, Runnable afterReading) {
            return load(product, afterReading);
        }

        @CachePut(cacheNames = "prices", key = "#p0")
        public String put(String product, String price) {
            DATABASE.put(product, price);
            return price;
        }

        @Cacheable("regional")
        public String regional(String product, long region) {
            return load(product, () -> {});
        }

        @CacheEvict("regional")
        public void evictRegional(String product, long region) {}
    }

    private void withTwoInstances(
            ApplicationContextRunner runner, BiConsumer<ApplicationContext, ApplicationContext> test) {
        DATABASE.clear();
        runner.run(first -> runner.withPropertyValues(
                        "grapevine.seeds=" + first.getBean(Grapevine.class).address())
                .run(second -> {
                    for (ApplicationContext context : List.of(first, second))
                        context.getBean(Grapevine.class).awaitMembers(2);
                    test.accept(first, second);
                }));
    }

    private static Cache cache(ApplicationContext context, String name) {
        return Objects.requireNonNull(
                context.getBean(CaffeineCacheManager.class).getCache(name));
    }

    /** Returns once the receiver has applied the sender's earlier evictions, which loopback does not reorder. */
    private static void flush(ApplicationContext sender, ApplicationContext receiver) {
        cache(receiver, "prices").putIfAbsent("marker", "");
        cache(sender, "prices").evict("marker");
        await().until(() -> cache(receiver, "prices").get("marker") == null);
    }

    @Test
    void aPutEvictsOnTheOtherInstanceAndALoadDoesNot() {
        withTwoInstances(application, (first, second) -> {
            Prices writer = first.getBean(Prices.class);
            Prices reader = second.getBean(Prices.class);
            List<Topic.Message<String>> sentByReader = new CopyOnWriteArrayList<>();
            Grapevine node = second.getBean(Grapevine.class);
            node.topic("grapevine.cache.prices", Codec.STRING).onMessage(message -> {
                if (message.origin().equals(node.name())) sentByReader.add(message);
            });
            reader.get("apple", () -> {});
            writer.get("apple", () -> {});

            writer.put("apple", "3");
            await().until(() -> reader.get("apple", () -> {}).equals("3"));
            assertThat(writer.get("apple", () -> {})).isEqualTo("3");
            assertThat(sentByReader).as("evictions caused by loads").isEmpty();
            assertThat(writer.loads())
                    .as("the writer kept its value, although the reader loaded it")
                    .isEqualTo(1);
        });
    }

    @Test
    void aLoadThatRacesWithAPutLeavesNoStaleEntry() {
        withTwoInstances(application, (first, second) -> {
            Prices reader = second.getBean(Prices.class);
            Function<String, Runnable> change = product -> () -> {
                first.getBean(Prices.class).put(product, "new");
                flush(first, second);
            };
            assertThat(reader.get("apple", change.apply("apple"))).isEqualTo("none");
            assertThat(reader.get("apple", () -> {})).isEqualTo("new");
            assertThat(reader.getOnce("pear", change.apply("pear"))).isEqualTo("none");
            assertThat(reader.getOnce("pear", () -> {})).isEqualTo("new");
        });
    }

    @Test
    void theKeyOfSeveralParametersIsEvicted() {
        withTwoInstances(application, (first, second) -> {
            second.getBean(Prices.class).regional("apple", 1);
            first.getBean(Prices.class).evictRegional("apple", 1);
            await().until(() -> cache(second, "regional").get(new SimpleKey("apple", 1L)) == null);
        });
    }

    @Test
    void aCacheCanStayLocal() {
        application.withPropertyValues("grapevine.cache.local=regional").run(context -> {
            assertThat(cache(context, "prices")).isInstanceOf(ClusterCaffeineCache.class);
            assertThat(cache(context, "regional")).isNotInstanceOf(ClusterCaffeineCache.class);
        });
    }
}
