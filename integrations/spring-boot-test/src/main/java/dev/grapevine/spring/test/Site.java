package dev.grapevine.spring.test;

import dev.grapevine.Arbiter;
import dev.grapevine.testkit.InMemoryArbiter;
import dev.grapevine.testkit.SimulatedCluster;
import java.lang.reflect.Constructor;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.springframework.beans.BeanUtils;

/** What the instances of one run have in common, and what outlives each of them. */
final class Site {
    final SimulatedCluster cluster;
    final List<Class<?>> sources;
    final SharedDatabase database;
    final Arbiter arbiter = new InMemoryArbiter();
    private final List<String> properties;
    private final Map<Class<?>, Object> shared = new LinkedHashMap<>();

    Site(SimulatedCluster cluster, SimulatedClusterTest test, List<Class<?>> sources) {
        this.cluster = cluster;
        this.sources = sources;
        this.database = new SharedDatabase(cluster);
        this.properties = List.of(test.properties());
        for (Class<?> type : test.shared()) shared.put(type, create(type));
    }

    private Object create(Class<?> type) {
        for (Constructor<?> constructor : type.getDeclaredConstructors())
            if (List.of(constructor.getParameterTypes()).equals(List.of(SimulatedCluster.class)))
                return BeanUtils.instantiateClass(constructor, cluster);
        return BeanUtils.instantiateClass(type);
    }

    List<String> properties() {
        return properties;
    }

    Set<Class<?>> sharedTypes() {
        return shared.keySet();
    }

    Object shared(Class<?> type) {
        return Objects.requireNonNull(shared.get(type));
    }
}
