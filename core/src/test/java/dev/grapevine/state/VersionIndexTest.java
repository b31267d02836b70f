package dev.grapevine.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class VersionIndexTest {
    @ParameterizedTest
    @ValueSource(strings = {"ascending", "descending", "random"})
    @Tag("slow")
    void anIndexBehavesLikeASortedMap(String order) {
        SplittableRandom random = new SplittableRandom(1);
        VersionIndex index = new VersionIndex();
        TreeMap<Long, Long> model = new TreeMap<>();
        int versions = 2000;
        for (long step = 1; step <= 10 * versions; step++) {
            long version = switch (order) {
                case "ascending" -> 1 + step % versions;
                case "descending" -> versions - step % versions;
                default -> 1 + random.nextInt(versions);
            };
            // The index fills and empties in turns.
            boolean isFilling = step / versions % 5 < 2;
            if (isFilling == (random.nextInt(50) > 0))
                assertThat(index.put(version, step)).isEqualTo(model.put(version, step) == null);
            else assertThat(index.remove(version)).isEqualTo(model.remove(version) != null);
            assertThat(index.lastVersion()).isEqualTo(model.isEmpty() ? 0 : model.lastKey());
            if (step % 100 != 0) continue;
            long from = random.nextInt(versions + 10);
            List<Map.Entry<Long, Long>> slots = new ArrayList<>();
            for (VersionIndex.Cursor slot = index.after(from); slot.next(); )
                slots.add(Map.entry(slot.version(), slot.rowId()));
            assertThat(slots).isEqualTo(List.copyOf(model.tailMap(from, false).entrySet()));
        }
        model.keySet().forEach(index::remove);
        assertThat(index.isEmpty()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3, 16, 17})
    void consecutiveRowsSurviveAnOverwrite(int count) {
        VersionIndex index = new VersionIndex();
        for (int version = 1; version <= count; version++) index.put(version, 100 + version);
        assertThat(index.lastVersion()).isEqualTo(count);
        assertThat(index.after(count).next()).isFalse();
        assertThat(index.remove(1)).isTrue();
        index.put(count + 1, 101);
        VersionIndex.Cursor slot = index.after(0);
        for (int version = 2; version <= count + 1; version++) {
            assertThat(slot.next()).isTrue();
            assertThat(slot.rowId()).isEqualTo(version > count ? 101 : 100 + version);
        }
        assertThat(slot.next()).isFalse();
    }
}
