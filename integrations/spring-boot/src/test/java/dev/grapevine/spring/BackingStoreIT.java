package dev.grapevine.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import javax.sql.DataSource;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

class BackingStoreIT {
    private final ApplicationContextRunner application = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(GrapevineAutoConfiguration.class))
            .withPropertyValues("grapevine.join-in-tests=true")
            .withBean(DataSource.class, () -> {
                JdbcDataSource database = new JdbcDataSource();
                database.setURL("jdbc:h2:mem:backingStore;DB_CLOSE_DELAY=-1");
                return database;
            });

    private static LwwMap<String> flags(Grapevine node) {
        node.initialSync().join();
        return node.state().lwwMap("flags", Codec.STRING);
    }

    @Test
    void aFlagSurvivesTheLastReplica() {
        ApplicationContextRunner stored = application.withPropertyValues("grapevine.backing-store.maps=flags");

        stored.run(context ->
                flags(context.getBean(Grapevine.class)).put("mode", "blue").join());

        stored.run(context ->
                assertThat(flags(context.getBean(Grapevine.class)).get("mode")).hasValue("blue"));
    }

    @Test
    void aTableWithoutMapsIsRejected() {
        application
                .withPropertyValues("grapevine.backing-store.jdbc.table=flags")
                .run(context ->
                        assertThat(context).getFailure().hasStackTraceContaining("grapevine.backing-store.maps"));
    }
}
