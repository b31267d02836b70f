package dev.grapevine.system;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;

/** The same drills with PgBouncer in transaction mode between HikariCP and PostgreSQL. */
class PgBouncerDrillIT extends PostgresDrillIT {
    private static PgBouncer bouncer;

    @BeforeAll
    static void startBouncer() throws IOException {
        bouncer = new PgBouncer(folder, server);
    }

    @AfterAll
    static void stopBouncer() {
        if (bouncer != null) bouncer.close();
    }

    @Override
    List<String> store() {
        return List.of("database=" + bouncer.url());
    }
}
