package dev.grapevine.agent.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class BlockingQueryIndexTest {
    private final BlockingQueryIndex index = new BlockingQueryIndex(null);

    @Test
    void aChangeAdvancesOnlyItsOwnIndex() {
        long web = index.index("web");
        long db = index.index("db");
        index.markChanged("web");
        assertThat(index.index("web")).isGreaterThan(web);
        assertThat(index.index("db")).isEqualTo(db);
    }

    @Test
    void anyNumberOfNamesCanBeWatched() throws InterruptedException {
        for (int i = 0; i < 200_000; i++) index.markChanged("service-" + i);
        long before = index.index("web");
        index.await("web", before, Duration.ZERO);
        index.markChanged("web");
        assertThat(index.index("web")).isGreaterThan(before);
    }
}
