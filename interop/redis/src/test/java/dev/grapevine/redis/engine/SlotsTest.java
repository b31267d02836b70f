package dev.grapevine.redis.engine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.BitSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Expected slots come from {@code CLUSTER KEYSLOT} on a real server. */
class SlotsTest {
    @ParameterizedTest
    @CsvSource({
        "'', 0",
        "a, 15495",
        "foo, 12182",
        "123456789, 12739",
        "{user1000}.following, 3443",
        "user1000, 3443",
        "foo{}{bar}, 8363",
        "foo{{bar}}zap, 4015",
        "{bar, 4015",
        "foo{bar}{zap}, 5061",
        "foo{bar, 15278",
        "{}, 15257",
        "x{}, 2608",
        "}{x, 12645",
        "a}b{c}, 7365",
        "{a}b{c}, 15495",
        "é, 10180",
        "{日本}k, 10949",
        "key with space, 15749"
    })
    void aKeyHasTheSlotThatRedisGivesIt(String key, int slot) {
        assertThat(Slots.of(key)).isEqualTo(slot);
    }

    @Test
    void rangesAreReadAsTheyAreWritten() {
        BitSet slots = new BitSet();
        Slots.add("0-5460", slots);
        Slots.add("7000", slots);
        Slots.add("16383", slots);
        assertThat(Slots.text(slots)).isEqualTo("0-5460 7000 16383");
    }
}
