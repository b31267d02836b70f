package dev.grapevine.spring;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SessionDataTest {
    private static final SessionData NEW = SessionData.create(Duration.ofSeconds(1), 2);

    private static SessionData merge(SessionData... siblings) {
        return SessionData.merge(
                Stream.of(siblings).map(sibling -> sibling.encode(0)).toList());
    }

    @Test
    void theFormatIsFrozen() {
        assertThat(HexFormat.of()
                        .formatHex(NEW.withAttribute("x", new byte[] {7}, 3)
                                .withAttribute("x", null, 3)
                                .encode(0)))
                .isEqualTo("01" + "000000026178" + "0000000000000004" + "ffffffff"
                        + "0000000763726561746564" + "0000000000000002" + "000000080000000000000002"
                        + "0000000774696d656f7574" + "0000000000000002" + "0000000800000000000003e8");
    }

    @Test
    void theOrderOfSiblingsDoesNotMatterEvenAtTheSameTime() {
        SessionData first = NEW.withAttribute("x", new byte[] {1}, 5);
        SessionData second = NEW.withAttribute("x", new byte[] {2}, 5);
        assertThat(merge(first, second).encode(0))
                .isEqualTo(merge(second, first).encode(0));
    }

    @Test
    void aChangeWinsAgainstWhatItReplacesThoughItsClockIsBehind() {
        SessionData first = NEW.withAttribute("x", new byte[] {1}, 1_000);
        assertThat(merge(first, first.withAttribute("x", null, 5)).attributeNames())
                .isEmpty();
    }

    @Test
    void anOldRemovalIsForgotten() {
        assertThat(NEW.withAttribute("x", new byte[1], 5)
                        .withAttribute("x", null, 6)
                        .encode(7))
                .isEqualTo(NEW.encode(7));
    }

    @Test
    void noPrefixOfASiblingFailsTheOthers() {
        byte[] whole = NEW.withAttribute("x", new byte[9], 5).encode(0);
        for (int length = 0; length < whole.length; length++)
            assertThat(SessionData.merge(List.of(Arrays.copyOf(whole, length), NEW.encode(0)))
                            .timeout())
                    .hasSeconds(1);
    }
}
