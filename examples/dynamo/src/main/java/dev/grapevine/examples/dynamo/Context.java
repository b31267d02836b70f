package dev.grapevine.examples.dynamo;

import dev.grapevine.jackson.JacksonCodec;
import java.util.Base64;
import java.util.Optional;
import tools.jackson.core.JacksonException;

/** What a client gets with a read and passes back with its write (section 4.1), as an opaque token. */
record Context(String key, VersionVector history) {
    private static final JacksonCodec<Context> JSON = JacksonCodec.of(Context.class);
    private static final long MAX_COUNTER = 1L << 53; // leaves room to count on

    String token() {
        return Base64.getUrlEncoder().withoutPadding().encodeToString(JSON.encode(this));
    }

    /** Returns the history in a token; empty if that is not a token for this key. */
    static Optional<VersionVector> parse(String key, String token) {
        try {
            return Optional.ofNullable(JSON.decode(Base64.getUrlDecoder().decode(token)))
                    .filter(context -> key.equals(context.key))
                    .map(Context::history)
                    .filter(history -> history.counters().values().stream()
                            .allMatch(counter -> counter != null && counter > 0 && counter < MAX_COUNTER));
        } catch (IllegalArgumentException | JacksonException e) {
            return Optional.empty();
        }
    }
}
