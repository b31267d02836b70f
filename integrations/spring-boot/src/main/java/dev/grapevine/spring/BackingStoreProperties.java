package dev.grapevine.spring;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The backing store of replicated state: a bean of that type, or else the application's database, which needs the module
 * {@code grapevine-seeds}.
 *
 * @param maps the LWW maps that are kept in the store, so that they survive a stop of all nodes
 * @param jdbc keeps the maps in a table of the application's database
 */
@ConfigurationProperties(BackingStoreProperties.PREFIX)
record BackingStoreProperties(
        @DefaultValue List<String> maps, @Nullable Jdbc jdbc) {
    static final String PREFIX = "grapevine.backing-store";

    /**
     * A database table.
     *
     * @param table the table, which is created if it is missing; defaults to grapevine_state, or to TABLE_state if the seed
     *     provider has a custom table
     * @param dataSource the name of the DataSource bean that leads to the database; defaults to the primary one
     */
    record Jdbc(@Nullable String table, @Nullable String dataSource) {}
}
