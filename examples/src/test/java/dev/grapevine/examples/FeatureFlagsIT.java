package dev.grapevine.examples;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.membership.Profile;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The same example code on real sockets. */
@Tag("smoke")
class FeatureFlagsIT {
    private static final Duration SOON = Duration.ofSeconds(30);

    @Test
    void theSameCodeRunsOnRealSockets() {
        try (Grapevine a = Grapevine.builder("a").profile(Profile.LOCAL).start();
                Grapevine b = Grapevine.builder("b")
                        .profile(Profile.LOCAL)
                        .seeds("127.0.0.1:" + a.port())
                        .start()) {
            b.awaitMembers(2, SOON);
            a.awaitMembers(2, SOON);
            new FeatureFlags(a).set("dark-mode", true).join().replicatedToAll().join();
            assertThat(new FeatureFlags(b).all()).isEqualTo(Map.of("dark-mode", true));
        }
    }
}
