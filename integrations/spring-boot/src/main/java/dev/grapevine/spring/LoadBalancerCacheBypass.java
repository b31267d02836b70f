package dev.grapevine.spring;

import java.util.Collection;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.cache.Cache;
import org.springframework.cache.support.NoOpCache;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.loadbalancer.cache.LoadBalancerCacheManager;
import org.springframework.core.PriorityOrdered;

/**
 * Keeps the cluster's instances out of Spring Cloud LoadBalancer's cache, which would serve a dead one for up to 35 s.
 * The instances of other discovery clients, whose lookups may be remote calls, stay cached.
 */
final class LoadBalancerCacheBypass implements BeanPostProcessor, PriorityOrdered {
    private final Supplier<ServiceCatalog> catalog;

    LoadBalancerCacheBypass(Supplier<ServiceCatalog> catalog) {
        this.catalog = catalog;
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        return bean instanceof LoadBalancerCacheManager manager ? new Manager(manager, catalog) : bean;
    }

    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }

    private record Manager(LoadBalancerCacheManager delegate, Supplier<ServiceCatalog> catalog)
            implements LoadBalancerCacheManager {

        @Override
        public @Nullable Cache getCache(String name) {
            Cache cache = delegate.getCache(name);
            return cache == null ? null : new OtherInstances(cache, catalog.get());
        }

        @Override
        public Collection<String> getCacheNames() {
            return delegate.getCacheNames();
        }
    }

    /** Maps service names to lists of instances. Overrides what the load balancer and those who evict from it call. */
    private static final class OtherInstances extends NoOpCache {
        private final Cache delegate;
        private final ServiceCatalog catalog;

        OtherInstances(Cache delegate, ServiceCatalog catalog) {
            super(delegate.getName());
            this.delegate = delegate;
            this.catalog = catalog;
        }

        @Override
        public <T> @Nullable T get(Object service, @Nullable Class<T> type) {
            return catalog.instances(service.toString()).isEmpty() ? delegate.get(service, type) : null;
        }

        @Override
        public void put(Object service, @Nullable Object instances) {
            if (instances instanceof List<?> list && list.stream().noneMatch(OtherInstances::isOurs))
                delegate.put(service, instances);
        }

        private static boolean isOurs(Object element) {
            return element instanceof ServiceInstance instance
                    && instance.getMetadata() != null
                    && instance.getMetadata().containsKey(ServiceCatalog.MEMBER);
        }

        @Override
        public void evict(Object service) {
            delegate.evict(service);
        }

        @Override
        public boolean evictIfPresent(Object service) {
            return delegate.evictIfPresent(service);
        }

        @Override
        public void clear() {
            delegate.clear();
        }

        @Override
        public boolean invalidate() {
            return delegate.invalidate();
        }
    }
}
