package dev.grapevine.agent;

import dev.grapevine.agent.http.HttpException;
import dev.grapevine.core.GoDuration;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Durations as Consul's clients write them: {@code 10s}, {@code 1m30s}, {@code 120000ms}. */
final class Durations {
    private Durations() {}

    static Duration parse(String text) {
        try {
            return Duration.ofNanos(GoDuration.parse(text));
        } catch (IllegalArgumentException malformed) {
            throw new HttpException(400, "'" + text + "' is no duration like 10s or 1m30s");
        }
    }

    static Duration parse(@Nullable String text, Duration otherwise) {
        return text == null || text.isEmpty() ? otherwise : parse(text);
    }
}
