package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import java.lang.reflect.Modifier;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.config.SmartInstantiationAwareBeanPostProcessor;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.caffeine.CaffeineCache;
import org.springframework.cache.caffeine.CaffeineCacheManager;
import org.springframework.cache.interceptor.CacheInterceptor;
import org.springframework.cache.interceptor.CacheOperation;
import org.springframework.cache.interceptor.CacheOperationInvocationContext;
import org.springframework.cache.interceptor.CacheResolver;
import org.springframework.cache.interceptor.CacheableOperation;
import org.springframework.cache.support.CompositeCacheManager;
import org.springframework.cache.support.SimpleCacheManager;
import org.springframework.cache.transaction.TransactionAwareCacheDecorator;
import org.springframework.cache.transaction.TransactionAwareCacheManagerProxy;
import org.springframework.core.PriorityOrdered;
import org.springframework.util.ClassUtils;

/** Connects the application's Caffeine caches to the cluster, whoever has configured their {@link CacheManager}. */
final class ClusterCachePostProcessor implements SmartInstantiationAwareBeanPostProcessor, PriorityOrdered {
    private static final boolean HAS_REACTIVE_TRANSACTIONS = CacheChange.HAS_TRANSACTIONS
            && ClassUtils.isPresent("reactor.core.publisher.Mono", ClusterCachePostProcessor.class.getClassLoader());

    /** The annotated call that this thread is in. Spring asks for its caches before it calls the method. */
    private static final ThreadLocal<CachingCall> CALL = new ThreadLocal<>();

    private static final class CachingCall {
        final Collection<Runnable> evictions = new ConcurrentLinkedQueue<>();
        boolean changesCache;
    }

    private final BeanFactory beans;
    private final Map<CaffeineCache, ClusterCaffeineCache> connected = new ConcurrentHashMap<>();

    ClusterCachePostProcessor(BeanFactory beans) {
        this.beans = beans;
    }

    /** Returns a live view of the caches that are connected. */
    Collection<ClusterCaffeineCache> caches() {
        return connected.values();
    }

    /** Spring creates the cache interceptor together with the first post-processor that has no priority. */
    @Override
    public int getOrder() {
        return LOWEST_PRECEDENCE;
    }

    @Override
    public Object postProcessBeforeInitialization(Object bean, String name) {
        return bean.getClass() == CacheInterceptor.class ? new Interceptor((CacheInterceptor) bean) : bean;
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (CacheChange.HAS_TRANSACTIONS) TransactionSnapshot.takeAtEachBegin(bean, caches());
        if (!getsProxy(bean.getClass())) return bean;
        ProxyFactory proxy = new ProxyFactory(bean);
        proxy.setProxyTargetClass(true); // it may be injected by its class
        proxy.addAdvice((LocalCacheWarning.Connector) call -> {
            if (call.getMethod().getName().equals("resetCaches")) {
                clearOnAllMembers((CacheManager) bean);
                return null;
            }
            if (call.getMethod().getName().equals("removeCache")
                    && call.getArguments().length == 1
                    && call.getArguments()[0] instanceof String removed)
                disconnect(((CacheManager) bean).getCache(removed));
            Object result = call.proceed();
            return result instanceof Cache cache && !isOfGateway(name, cache) ? connectOrWarn(cache) : result;
        });
        return proxy.getProxy(bean.getClass().getClassLoader());
    }

    /** In place of a manager's own reset, which is local, and drops caches that stay connected to the cluster. */
    private void clearOnAllMembers(CacheManager manager) {
        for (String name : manager.getCacheNames())
            if (manager.getCache(name) instanceof Cache cache)
                connectOrWarn(cache).clear();
    }

    private void disconnect(@Nullable Cache cache) {
        if (cache instanceof CaffeineCache local && connected.remove(local) instanceof ClusterCaffeineCache shared)
            shared.cluster().close();
    }

    /** Lets ahead-of-time processing generate the proxy's class. */
    @Override
    public Class<?> determineBeanType(Class<?> type, String name) {
        if (!getsProxy(type)) return type;
        ProxyFactory proxy = new ProxyFactory();
        proxy.setTargetClass(type);
        proxy.setInterfaces(ClassUtils.getAllInterfacesForClass(type));
        proxy.setProxyTargetClass(true);
        return proxy.getProxyClass(type.getClassLoader());
    }

    private static boolean getsProxy(Class<?> type) {
        return (CaffeineCacheManager.class.isAssignableFrom(type)
                        || SimpleCacheManager.class.isAssignableFrom(type)
                        || TransactionAwareCacheManagerProxy.class.isAssignableFrom(type)
                        || CompositeCacheManager.class.isAssignableFrom(type))
                && !isOfLoadBalancer(type)
                && !Modifier.isFinal(type.getModifiers()); // the interceptor still connects its caches
    }

    /** The load balancer fills its cache with {@code put}, so the nodes would evict each other's entries without end. */
    private static boolean isOfLoadBalancer(Class<?> type) {
        return ClassUtils.getAllInterfacesForClassAsSet(type).stream()
                .map(Class::getName)
                .anyMatch("org.springframework.cloud.loadbalancer.cache.LoadBalancerCacheManager"::equals);
    }

    /** So does Gateway's cache of responses. Its manager may also hold caches of the application. */
    private static boolean isOfGateway(String manager, Cache cache) {
        return manager.equals("gatewayCacheManager") && cache.getName().equals("response-cache");
    }

    private Cache connectOrWarn(Cache cache) {
        if (cache instanceof TransactionAwareCacheDecorator deferred)
            return new TransactionAwareCacheDecorator(connectOrWarn(deferred.getTargetCache()));
        if (!(cache instanceof CaffeineCache))
            beans.getBean(LocalCacheWarning.class).check(cache);
        return connect(cache);
    }

    private Cache connect(Cache cache) {
        if (!(cache instanceof CaffeineCache local) || cache instanceof ClusterCaffeineCache) return cache;
        Cache known = connected.get(local);
        if (known != null) return known;
        // Outside computeIfAbsent, since creating these beans may ask for a cache.
        if (beans.getBean(GrapevineCacheProperties.class).local().contains(local.getName())) return cache;
        Grapevine node = beans.getBean(Grapevine.class);
        return connected.computeIfAbsent(local, key -> new ClusterCaffeineCache(node, local));
    }

    /** Tells the caches which annotation uses them: {@code @Cacheable} and {@code @CachePut} both call {@code put}. */
    private final class Interceptor extends CacheInterceptor {
        private static final long serialVersionUID = 1;

        Interceptor(CacheInterceptor original) {
            configure(original::getErrorHandler, original::getKeyGenerator, original::getCacheResolver, null);
            setCacheOperationSource(original.getCacheOperationSource());
            setBeanFactory(beans);
        }

        @Override
        public @Nullable Object invoke(MethodInvocation invocation) throws Throwable {
            if (!HAS_REACTIVE_TRANSACTIONS) return super.invoke(invocation);
            CachingCall outer = CALL.get();
            CachingCall call = new CachingCall();
            CALL.set(call);
            try {
                Object result = super.invoke(invocation);
                return call.changesCache ? ReactiveEvictions.repeatAfterTransaction(result, call.evictions) : result;
            } finally {
                if (outer == null) CALL.remove();
                else CALL.set(outer);
            }
        }

        @Override
        protected Collection<? extends Cache> getCaches(
                CacheOperationInvocationContext<CacheOperation> context, CacheResolver resolver) {
            boolean isLoad = context.getOperation() instanceof CacheableOperation;
            return super.getCaches(context, resolver).stream()
                    .map(cache -> forInvocation(cache, isLoad))
                    .toList();
        }

        private Cache forInvocation(Cache cache, boolean isLoad) {
            if (cache instanceof TransactionAwareCacheDecorator deferred)
                return new TransactionAwareCacheDecorator(forInvocation(deferred.getTargetCache(), isLoad));
            if (!(connect(cache) instanceof ClusterCaffeineCache shared)) return cache;
            CachingCall call = CALL.get();
            if (call == null) return shared.forInvocation(isLoad, eviction -> {});
            call.changesCache |= !isLoad;
            return shared.forInvocation(isLoad, call.evictions::add);
        }
    }
}
