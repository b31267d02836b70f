package dev.grapevine.coordination;

import dev.grapevine.coordination.engine.GroupMachine;
import dev.grapevine.wire.Wire;
import java.time.Duration;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/** Checks what the application passes in. */
final class GroupArguments {
    private GroupArguments() {}

    static String name(String what, String name) {
        Wire.checkName(what, name, GroupMachine.MAX_NAME_BYTES);
        return name;
    }

    static String jobName(String name) {
        Wire.checkName("job name", name, GroupMachine.MAX_JOB_NAME_BYTES);
        return name;
    }

    /** Returns the nanoseconds, at most {@link Long#MAX_VALUE}. */
    static long positive(String what, Duration time) {
        if (!Objects.requireNonNull(time, what).isPositive())
            throw new IllegalArgumentException(what + " must be positive: " + time);
        return TimeUnit.NANOSECONDS.convert(time);
    }

    /** Returns the milliseconds. */
    static long millis(String what, Duration time, long minMillis) {
        if (Objects.requireNonNull(time, what).compareTo(Duration.ofMillis(minMillis)) < 0 || time.toDays() > 3_650)
            throw new IllegalArgumentException(what + " must be from " + minMillis + " ms to 10 years: " + time);
        return time.toMillis();
    }

    /** Returns a text such as {@code 1m30s}. */
    static String format(Duration time) {
        return time.toString().substring("PT".length()).toLowerCase(Locale.ROOT);
    }
}
