package dev.grapevine.spring.test;

import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.Ticker;
import dev.grapevine.testkit.SimulatedCluster;
import java.util.Objects;
import java.util.concurrent.Executor;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.cache.caffeine.CaffeineCacheManager;
import org.springframework.test.util.ReflectionTestUtils;

/** Lets the caches of a {@link CaffeineCacheManager} expire in virtual time, and do their housekeeping on the calling thread. */
record CaffeineTime(SimulatedCluster cluster) implements BeanPostProcessor {
    /** It needs reflection: the manager does not show its builder, and a builder refuses a second ticker. */
    @Override
    @SuppressWarnings("unchecked") // the type of that field
    public Object postProcessBeforeInitialization(Object bean, String name) {
        if (bean instanceof CaffeineCacheManager manager) {
            Object builder = Objects.requireNonNull(ReflectionTestUtils.getField(manager, "cacheBuilder"));
            ReflectionTestUtils.setField(
                    builder, "ticker", (Ticker) () -> cluster.now().toNanos());
            ReflectionTestUtils.setField(builder, "executor", (Executor) Runnable::run);
            manager.setCaffeine((Caffeine<Object, Object>) builder); // creates the existing caches anew
        }
        return bean;
    }
}
