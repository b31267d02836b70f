package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

class OwnChangesIT {
    /** The caller races with the event loop's last steps, so it takes many attempts to be early enough. */
    @Test
    void theMemberListHasNewTagsOnceTheirFutureHasCompleted() {
        try (Grapevine node = Grapevine.start("a")) {
            for (int i = 0; i < 2_000; i++) {
                Map<String, String> tags = Map.of("version", String.valueOf(i));
                node.setTags(tags).join();
                assertThat(node.members().getFirst().tags().asMap()).isEqualTo(tags);
            }
        }
    }
}
