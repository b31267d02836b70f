package dev.grapevine.node.topic;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.grapevine.TopicOptions;
import dev.grapevine.core.Guarantee;
import java.lang.ref.WeakReference;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class OpenTopicsTest {
    private static final TopicOptions FIFO = TopicOptions.DEFAULT.withGuarantee(Guarantee.FIFO);

    private final OpenTopics topics = new OpenTopics();

    @Test
    void aFewNamesAreRememberedWhateverTheGarbageCollectorDoes() {
        var unused = new WeakReference<>(topics.open("t", FIFO));
        await().atMost(Duration.ofMinutes(1)).until(() -> {
            System.gc();
            return unused.refersTo(null);
        });
        for (int i = 1; i < OpenTopics.ALWAYS_KEPT; i++) topics.open("t" + i, FIFO);

        assertThatThrownBy(() -> topics.open("t", TopicOptions.DEFAULT)).hasMessageContaining("it is open with");
        assertThat(topics.open("t", FIFO).options().guarantee()).isEqualTo(Guarantee.FIFO);
    }

    @Test
    void ofManyNamesOnlyThoseInUseAreSureToBeRemembered() {
        TopicId used = topics.open("used", FIFO);
        for (int i = 0; i < 20 * OpenTopics.ALWAYS_KEPT; i++) topics.open("t" + i, FIFO);

        await().atMost(Duration.ofMinutes(1)).until(() -> {
            System.gc();

            return topics.size() <= OpenTopics.ALWAYS_KEPT + 1;
        });

        assertThatThrownBy(() -> topics.open("used", TopicOptions.DEFAULT)).hasMessageContaining("it is open with");
        assertThat(topics.open("used", FIFO)).isSameAs(used);
    }
}
