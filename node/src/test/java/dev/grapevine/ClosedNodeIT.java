package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Test;

/** Another thread can always be a moment too late for {@code close()}. */
class ClosedNodeIT {
    @Test
    void aWriteAfterCloseFailsItsFutureAndDoesNotThrow() {
        Grapevine node = Grapevine.start("a");
        LwwMap<String> map = node.state().lwwMap("config", Codec.STRING);
        node.close();

        for (String key : new String[] {"first", "second"})
            assertThat(map.put(key, "value"))
                    .failsWithin(Duration.ofSeconds(30))
                    .withThrowableOfType(ExecutionException.class)
                    .withMessageContaining("a is closed");
    }
}
