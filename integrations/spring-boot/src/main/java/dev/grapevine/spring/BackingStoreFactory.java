package dev.grapevine.spring;

import dev.grapevine.BackingStore;
import dev.grapevine.Grapevine;
import dev.grapevine.seeds.JdbcBackingStore;
import dev.grapevine.seeds.JdbcSeeds;
import dev.grapevine.spring.BackingStoreProperties.Jdbc;
import java.util.Objects;
import javax.sql.DataSource;
import org.springframework.context.ApplicationContext;

/** Gives the node a backing store if the properties name maps for one. */
final class BackingStoreFactory {
    private final ApplicationContext context;
    private final PropertyGroup group;

    BackingStoreFactory(ApplicationContext context) {
        this.context = context;
        this.group = new PropertyGroup(BackingStoreProperties.PREFIX, context);
    }

    void applyTo(Grapevine.Builder builder) {
        BackingStoreProperties properties = context.getBean(BackingStoreProperties.class);
        BackingStore bean = context.getBeanProvider(BackingStore.class).getIfAvailable();
        if (properties.maps().isEmpty() && properties.jdbc() == null) return;
        if (bean != null && properties.jdbc() != null)
            throw new InvalidPropertyException(BackingStoreProperties.PREFIX, "choose either jdbc or the bean " + bean);
        Jdbc jdbc = Objects.requireNonNullElse(properties.jdbc(), new Jdbc(null, null));
        BackingStore store = bean != null ? bean : group.fromModule("jdbc", () -> jdbc(jdbc));
        group.naming("maps", () -> builder.backingStore(store, properties.maps().toArray(String[]::new)));
    }

    private BackingStore jdbc(Jdbc properties) {
        DataSource dataSource = group.dataSource(properties.dataSource());
        // Clusters of one name that have their own tables of seeds must not share their state.
        SeedProviderProperties.Jdbc seeds =
                context.getBean(SeedProviderProperties.class).jdbc();
        String fallback =
                seeds == null || seeds.table() == null || seeds.table().equals(JdbcSeeds.DEFAULT_TABLE)
                        ? JdbcBackingStore.DEFAULT_TABLE
                        : seeds.table() + "_state";
        String table = Objects.requireNonNullElse(properties.table(), fallback);
        return group.naming("jdbc.table", () -> JdbcBackingStore.of(dataSource, table));
    }
}
