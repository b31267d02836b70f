package dev.grapevine.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.springframework.transaction.support.TransactionSynchronizationManager.registerSynchronization;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.Topic;
import java.lang.ref.WeakReference;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.reactivestreams.Publisher;
import org.slf4j.LoggerFactory;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.cache.autoconfigure.CacheAutoConfiguration;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.CachePut;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.caffeine.CaffeineCache;
import org.springframework.cache.caffeine.CaffeineCacheManager;
import org.springframework.cache.concurrent.ConcurrentMapCacheManager;
import org.springframework.cache.interceptor.SimpleKey;
import org.springframework.cache.support.CompositeCacheManager;
import org.springframework.cache.transaction.TransactionAwareCacheManagerProxy;
import org.springframework.cloud.gateway.config.LocalResponseCacheAutoConfiguration;
import org.springframework.cloud.loadbalancer.config.LoadBalancerCacheAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.mock.web.MockHttpServletResponse;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.reactive.AbstractReactiveTransactionManager;
import org.springframework.transaction.reactive.GenericReactiveTransaction;
import org.springframework.transaction.reactive.TransactionSynchronizationManager;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionTemplate;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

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
    public static class Prices {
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

        @CacheEvict(cacheNames = "prices", key = "#p0")
        public Mono<Void> deleteLater(String product) {
            return Mono.empty();
        }

        @CacheEvict(cacheNames = "prices", allEntries = true)
        public Flux<String> deleteAllLater() {
            return Flux.just("apple");
        }

        @CachePut(cacheNames = "prices", key = "#p0")
        public Mono<String> putLater(String product, String price) {
            return Mono.just(price);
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

    private static TransactionTemplate transaction() {
        return new TransactionTemplate(new DataSourceTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:")));
    }

    @Test
    void changesInATransactionReachTheOthersAfterTheCommit() {
        List<Consumer<Cache>> changes =
                List.of(cache -> cache.evict("apple"), Cache::clear, cache -> cache.put("apple", "new"));
        withTwoInstances(application, (first, second) -> {
            for (Consumer<Cache> change : changes) {
                cache(first, "prices").putIfAbsent("apple", "old");
                transaction().executeWithoutResult(status -> {
                    change.accept(cache(first, "prices"));
                    assertThat(cache(first, "prices").get("apple", String.class))
                            .isNotEqualTo("old");
                    CompletableFuture.runAsync(() -> flush(first, second), Thread::startVirtualThread)
                            .join();
                    for (ApplicationContext reader : List.of(first, second))
                        cache(reader, "prices").get("apple", () -> "old");
                });
                assertThat(cache(first, "prices").get("apple", String.class)).isNotEqualTo("old");
                await().until(() -> cache(second, "prices").get("apple") == null);
            }
        });
    }

    /** Transactions of no database: only their order of events matters here. */
    private static final class ReactiveTransactions extends AbstractReactiveTransactionManager {
        private static final long serialVersionUID = 1;

        @Override
        protected Object doGetTransaction(TransactionSynchronizationManager manager) {
            return new Object();
        }

        @Override
        protected Mono<Void> doBegin(
                TransactionSynchronizationManager manager, Object transaction, TransactionDefinition definition) {
            return Mono.empty();
        }

        @Override
        protected Mono<Void> doCommit(TransactionSynchronizationManager manager, GenericReactiveTransaction status) {
            return Mono.empty();
        }

        @Override
        protected Mono<Void> doRollback(TransactionSynchronizationManager manager, GenericReactiveTransaction status) {
            return Mono.empty();
        }
    }

    @Test
    void whatOthersLoadBeforeAReactiveTransactionCommitsIsEvictedAfterIt() {
        List<Function<Prices, Publisher<?>>> changes = List.of(
                prices -> prices.deleteLater("apple"),
                Prices::deleteAllLater,
                prices -> prices.putLater("apple", "new"));
        withTwoInstances(application, (first, second) -> {
            for (Function<Prices, Publisher<?>> change : changes) {
                Flux.from(change.apply(first.getBean(Prices.class))).blockLast(); // also works without one
                Flux.from(change.apply(first.getBean(Prices.class)))
                        .then(Mono.fromRunnable(() -> {
                            flush(first, second);
                            cache(second, "prices").get("apple", () -> "old");
                        }))
                        .as(TransactionalOperator.create(new ReactiveTransactions())::transactional)
                        .block();
                flush(first, second);
                assertThat(cache(second, "prices").get("apple")).isNull();
            }
        });
    }

    @Test
    void aTransactionDoesNotCacheAKeyThatWasEvictedSinceItBegan() {
        ApplicationContextRunner withDatabase = application.withBean(
                PlatformTransactionManager.class,
                () -> new DataSourceTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:")));
        withDatabase.run(context -> {
            Prices prices = context.getBean(Prices.class);
            Cache cache = cache(context, "prices");
            PlatformTransactionManager manager = context.getBean(PlatformTransactionManager.class);
            TransactionTemplate inner = new TransactionTemplate(manager);
            inner.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
            new TransactionTemplate(manager).executeWithoutResult(status -> {
                inner.executeWithoutResult(writer -> List.of("apple", "pear").forEach(cache::evict));
                prices.get("apple", () -> {});
                prices.getOnce("pear", () -> {});
                prices.get("plum", () -> {});
            });
            assertThat(((CaffeineCache) cache).getNativeCache().asMap()).containsOnlyKeys("plum");
            prices.get("apple", () -> {});
            assertThat(cache.get("apple")).as("after the transaction").isNotNull();
        });
    }

    @Test
    void aReadCommittedTransactionDoesNotCacheWhatItReadBeforeAnEviction() {
        ApplicationContextRunner withDatabase = application.withBean(
                PlatformTransactionManager.class,
                () -> new DataSourceTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:")));
        withDatabase.run(context -> {
            Cache cache = cache(context, "prices");
            TransactionTemplate transaction =
                    new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
            transaction.setIsolationLevel(TransactionDefinition.ISOLATION_READ_COMMITTED);
            transaction.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
            transaction.executeWithoutResult(reader -> {
                String entity = "old"; // JPA's persistence context returns it until the transaction ends
                transaction.executeWithoutResult(writer -> cache.evict("apple"));
                cache.get("apple", () -> entity);
                cache.get("plum", () -> "unchanged");
            });
            assertThat(((CaffeineCache) cache).getNativeCache().asMap()).containsOnlyKeys("plum");
        });
    }

    /** What it puts has its own change, but the other columns are as old as its snapshot or its entity. */
    @Test
    void aTransactionDoesNotKeepWhatItPutsUnderAKeyThatWasEvictedSinceItBegan() {
        ApplicationContextRunner withDatabase = application
                .withPropertyValues("spring.cache.cache-names=prices")
                .withBean(
                        PlatformTransactionManager.class,
                        () -> new DataSourceTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:")));
        withDatabase.run(context -> {
            Prices prices = context.getBean(Prices.class);
            Cache cache = cache(context, "prices");
            var transaction = new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
            transaction.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
            transaction.executeWithoutResult(slow -> {
                transaction.executeWithoutResult(
                        writer -> List.of("apple", "pear").forEach(cache::evict));
                prices.put("apple", "old");
                cache.put("pear", "old");
                prices.put("plum", "new");
            });
            assertThat(((CaffeineCache) cache).getNativeCache().asMap()).containsOnlyKeys("plum");
        });
    }

    @Test
    void aRequestWithOpenInViewDoesNotCacheWhatItReadBeforeAnEviction() {
        WebApplicationContextRunner web = new WebApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(
                        GrapevineAutoConfiguration.class,
                        ClusterCacheAutoConfiguration.class,
                        CacheAutoConfiguration.class))
                .withUserConfiguration(Prices.class)
                .withPropertyValues("grapevine.cluster=shop");
        web.run(context -> {
            Cache cache = cache(context, "prices");
            context.getBean(RequestSnapshot.class)
                    .doFilter(new MockHttpServletRequest(), new MockHttpServletResponse(), (request, response) -> {
                        String entity = "old"; // JPA returns it until the request ends
                        cache.evict("apple");
                        cache.get("apple", () -> entity);
                        cache.get("plum", () -> "unchanged");
                    });
            assertThat(((CaffeineCache) cache).getNativeCache().asMap()).containsOnlyKeys("plum");
            cache.get("apple", () -> "new");
            assertThat(cache.get("apple", String.class)).isEqualTo("new");
        });
        web.withPropertyValues("spring.jpa.open-in-view=false")
                .run(context -> assertThat(context).doesNotHaveBean(RequestSnapshot.class));
    }

    @Test
    void aTransactionDoesNotCacheAFutureOfWhatItReadBeforeAnEviction() {
        application
                .withBean(
                        PlatformTransactionManager.class,
                        () -> new DataSourceTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:")))
                .withBean(CacheManager.class, () -> {
                    CaffeineCacheManager manager = new CaffeineCacheManager();
                    manager.setAsyncCacheMode(true);
                    return manager;
                })
                .run(context -> {
                    Cache cache = cache(context, "prices");
                    var transaction = new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
                    transaction.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
                    transaction.executeWithoutResult(reader -> {
                        transaction.executeWithoutResult(writer -> cache.evict("apple"));
                        for (String key : List.of("apple", "plum"))
                            cache.retrieve(key, () -> CompletableFuture.completedFuture("old"))
                                    .join();
                    });
                    assertThat(((CaffeineCache) cache).getNativeCache().asMap()).containsOnlyKeys("plum");
                });
    }

    @Test
    void aTransactionCachesNothingThatItLoadsInACacheThatWasOpenedAfterItBegan() {
        ApplicationContextRunner withDatabase = application.withBean(
                PlatformTransactionManager.class,
                () -> new DataSourceTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:")));
        withDatabase.run(context -> {
            Prices prices = context.getBean(Prices.class);
            TransactionTemplate transaction =
                    new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
            Runnable load = () -> {
                prices.get("apple", () -> {});
                prices.getOnce("pear", () -> {});
            };

            transaction.executeWithoutResult(status -> load.run());
            CaffeineCache cache = (CaffeineCache) cache(context, "prices");
            assertThat(cache.getNativeCache().asMap()).isEmpty();

            transaction.executeWithoutResult(status -> load.run());
            assertThat(cache.getNativeCache().asMap()).containsOnlyKeys("apple", "pear");
        });
    }

    @Test
    void aDeclaredCacheIsFilledByItsFirstTransaction() {
        application
                .withPropertyValues("spring.cache.cache-names=prices")
                .withBean(
                        PlatformTransactionManager.class,
                        () -> new DataSourceTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:")))
                .run(context -> {
                    Prices prices = context.getBean(Prices.class);
                    new TransactionTemplate(context.getBean(PlatformTransactionManager.class))
                            .executeWithoutResult(status -> {
                                prices.get("apple", () -> {});
                                prices.get("apple", () -> {});
                            });
                    assertThat(prices.loads()).isOne();
                });
    }

    @Test
    void aNewTransactionAfterACommitLeavesNoSnapshotOnTheThread() {
        ApplicationContextRunner withDatabase = application.withBean(
                PlatformTransactionManager.class,
                () -> new DataSourceTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:")));
        withDatabase.run(context -> {
            Cache cache = cache(context, "prices");
            TransactionTemplate transaction =
                    new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
            transaction.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
            Runnable withFollowUp = () -> transaction.executeWithoutResult(
                    status -> registerSynchronization(new TransactionSynchronization() {
                        @Override
                        public void afterCommit() {
                            transaction.executeWithoutResult(followUp -> {});
                        }
                    }));
            transaction.executeWithoutResult(outer -> withFollowUp.run());

            withFollowUp.run();
            cache.evict("apple");
            context.getBean(Prices.class).get("apple", () -> {});
            assertThat(cache.get("apple")).isNotNull();
        });
    }

    @Test
    void resettingTheCachesClearsThemOnAllInstances() {
        withTwoInstances(application, (first, second) -> {
            for (ApplicationContext context : List.of(first, second))
                await().until(() -> {
                    context.getBean(Prices.class).get("apple", () -> {});
                    return cache(context, "prices").get("apple") != null;
                });

            first.getBean(CaffeineCacheManager.class).resetCaches();

            await().until(() -> cache(second, "prices").get("apple") == null);
        });
    }

    @Test
    void aResetKeepsTheConnectedCachesForTheNextOne() {
        application.run(context -> {
            CaffeineCacheManager manager = context.getBean(CaffeineCacheManager.class);
            Cache prices = cache(context, "prices");
            prices.putIfAbsent("apple", "1");

            manager.resetCaches();

            assertThat(prices.get("apple")).isNull();
            assertThat(manager.getCacheNames()).as("for the next reset").contains("prices");
            assertThat(cache(context, "prices"))
                    .as("a replaced cache would keep its subscriptions and its timer")
                    .isSameAs(prices);
        });
    }

    @Test
    void aRemovedCacheIsNotRetained() {
        application.run(context -> {
            CaffeineCacheManager manager = context.getBean(CaffeineCacheManager.class);
            WeakReference<Object> entries =
                    new WeakReference<>(cache(context, "tenant-1").getNativeCache());

            manager.removeCache("tenant-1");

            await().until(() -> {
                System.gc();
                return entries.refersTo(null);
            });
        });
    }

    @Test
    void aPutThatIsRolledBackIsNotCached() {
        application.run(context -> {
            Prices prices = context.getBean(Prices.class);
            transaction().executeWithoutResult(status -> {
                prices.put("apple", "1");
                status.setRollbackOnly();
            });
            transaction().executeWithoutResult(status -> {
                Object savepoint = status.createSavepoint();
                prices.put("pear", "2");
                status.rollbackToSavepoint(savepoint);
                prices.put("plum", "3");
            });
            assertThat(((CaffeineCache) cache(context, "prices"))
                            .getNativeCache()
                            .asMap())
                    .containsOnlyKeys("plum");
        });
    }

    @Test
    void aTransactionAwareManagerEvictsEverywhereWhenCalledDirectly() {
        withTwoInstances(
                application.withBean(
                        CacheManager.class, () -> new TransactionAwareCacheManagerProxy(new CaffeineCacheManager())),
                (first, second) -> {
                    Cache writer = Objects.requireNonNull(
                            first.getBean(CacheManager.class).getCache("prices"));
                    Cache reader = Objects.requireNonNull(
                            second.getBean(CacheManager.class).getCache("prices"));
                    reader.putIfAbsent("apple", "old");
                    transaction().executeWithoutResult(status -> writer.evict("apple"));
                    await().until(() -> reader.get("apple") == null);
                });
    }

    @Test
    void cachesThatStayLocalGetOneWarning() {
        assertThat(warningsOf(application)).isEmpty();
        assertThat(warningsOf(application.withPropertyValues("spring.cache.type=none")))
                .isEmpty();
        assertThat(warningsOf(application.withClassLoader(new FilteredClassLoader("com.github.benmanes"))))
                .singleElement()
                .asString()
                .contains("ConcurrentMapCacheManager");
        ApplicationContextRunner mixed = application.withBean(
                CacheManager.class,
                () -> new CompositeCacheManager(new CaffeineCacheManager("regional"), new ConcurrentMapCacheManager()));
        assertThat(warningsOf(mixed)).singleElement().asString().contains("ConcurrentMapCache ");
        assertThat(warningsOf(mixed.withPropertyValues("grapevine.cache.local=prices")))
                .isEmpty();
    }

    private static List<ILoggingEvent> warningsOf(ApplicationContextRunner runner) {
        Logger logger = (Logger) LoggerFactory.getLogger(LocalCacheWarning.class);
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        logger.setLevel(Level.WARN);
        logger.addAppender(log);
        runner.run(context ->
                List.of("1", "2").forEach(price -> context.getBean(Prices.class).put("apple", price)));
        logger.detachAppender(log);
        return log.list;
    }

    @Test
    void aLoadBalancerWithAnotherRegistryKeepsItsCacheToItself() {
        withTwoInstances(
                application.withConfiguration(AutoConfigurations.of(LoadBalancerCacheAutoConfiguration.class)),
                (first, second) -> {
                    instancesOf(first).put("orders", List.of("as the first has found them"));
                    instancesOf(second).put("orders", List.of("as the second has found them"));
                    flush(first, second);
                    flush(second, first);
                    assertThat(instancesOf(first).get("orders")).isNotNull();
                    assertThat(instancesOf(second).get("orders")).isNotNull();
                });
    }

    private static Cache instancesOf(ApplicationContext context) {
        return Objects.requireNonNull(context.getBean("caffeineLoadBalancerCacheManager", CacheManager.class)
                .getCache("CachingServiceInstanceListSupplierCache"));
    }

    @Test
    void gatewaysDoNotEvictEachOthersResponses() {
        withTwoInstances(
                application
                        .withConfiguration(AutoConfigurations.of(LocalResponseCacheAutoConfiguration.class))
                        .withPropertyValues(
                                "spring.cloud.gateway.server.webflux.filter.local-response-cache.enabled=true")
                        .withBean(CaffeineCacheManager.class, CaffeineCacheManager::new, bean -> bean.setPrimary(true)),
                (first, second) -> {
                    responsesOf(first).put("/prices", "as the first has fetched them");
                    responsesOf(second).put("/prices", "as the second has fetched them");
                    flush(first, second);
                    flush(second, first);
                    assertThat(responsesOf(first).get("/prices")).isNotNull();
                    assertThat(responsesOf(second).get("/prices")).isNotNull();
                });
    }

    private static Cache responsesOf(ApplicationContext context) {
        return Objects.requireNonNull(
                context.getBean("gatewayCacheManager", CacheManager.class).getCache("response-cache"));
    }
}
