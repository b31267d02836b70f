package dev.grapevine.testkit.guarantees;

import dev.grapevine.testkit.history.Call;
import dev.grapevine.testkit.history.Event;
import dev.grapevine.testkit.history.History;
import dev.grapevine.testkit.history.Instance;
import dev.grapevine.testkit.history.Setup.Option;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Values that start with a unique label, so that a read identifies its write. */
final class Values {
    static final String ABSENT = "absent";

    private static final int MAX_LABEL_BYTES = 24;

    private Values() {}

    /** Returns 0, or once in so many times a size that takes a good part of a second to transfer. */
    static int padding(Instance instance, int oneIn) {
        RandomGenerator random = instance.random();
        if (!instance.history().setup().has(Option.LARGE_VALUES) || random.nextInt(oneIn) > 0) return 0;
        return random.nextInt(1_100, random.nextBoolean() ? 10_000 : 150_000);
    }

    static byte[] of(String label, int padding) {
        byte[] text = label.getBytes(StandardCharsets.UTF_8);
        return Arrays.copyOf(text, text.length + padding);
    }

    static String label(byte @Nullable [] value) {
        if (value == null) return ABSENT;
        return new String(value, 0, Math.min(value.length, MAX_LABEL_BYTES), StandardCharsets.UTF_8).trim();
    }

    /** Returns the acknowledged calls of survivors, whose effect must be there in the end. */
    static <T> List<Call<T>> ofSurvivors(History history, Class<T> type) {
        return history.calls(type).stream()
                .filter(call -> call.succeeded() && call.caller().isRunning())
                .toList();
    }

    /** Returns the final reads, if the cluster had settled by then. */
    static <T> List<Event<T>> finalReads(History history, Class<T> type) {
        return MemberWorkload.hasSettled(history) ? history.events(type) : List.of();
    }
}
