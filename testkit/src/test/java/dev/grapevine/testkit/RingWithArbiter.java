package dev.grapevine.testkit;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import dev.grapevine.Arbiter;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.IntConsumer;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** A ring whose configuration is kept by an arbiter, with hooks for the faults of its store. */
abstract class RingWithArbiter extends RingOnPods {
    /** Newcomers wait for 1.1 grace periods, and see the last write up to a second late. */
    static final int TAKEOVER = 61;

    static final int GRACE = 54;

    IntFunction<Arbiter> otherArbiters = index -> null;
    String recordKey = "";
    Duration readTime = Duration.ZERO;
    Duration writeTime = Duration.ZERO;
    Duration commitDelay = Duration.ZERO; // of writes that time out first
    IntConsumer beforeChange = index -> {}; // of the configuration
    IntConsumer afterWrite = index -> {};
    int leader;
    int changes;

    @Override
    Arbiter arbiterOf(int index) {
        Arbiter store = Objects.requireNonNullElse(otherArbiters.apply(index), super.arbiterOf(index));
        return new Arbiter() {
            @Override
            public Optional<String> read(String key) throws Exception {
                recordKey = key;
                if (readTime.isPositive()) cluster.runFor(readTime);
                return store.read(key);
            }

            @Override
            public boolean compareAndSet(String key, @Nullable String expected, String value) throws Exception {
                if (commitDelay.isPositive()) {
                    cluster.after(
                            commitDelay, () -> assertDoesNotThrow(() -> arbiter.compareAndSet(key, expected, value)));
                    throw new IOException("timed out");
                }
                boolean isChange = !epochIn(value).equals(epochIn(String.valueOf(expected)));
                if (isChange) beforeChange.accept(index);
                if (writeTime.isPositive()) cluster.runFor(writeTime);
                boolean isWritten = store.compareAndSet(key, expected, value);
                if (isWritten) leader = index;
                if (isWritten && isChange) changes++;
                if (isWritten && isChange) afterWrite.accept(index);
                return isWritten;
            }
        };
    }

    static String epochIn(String record) {
        return record.replaceAll(".*epoch=(\\d+).*", "$1");
    }

    /** Returns the tokens of a member's keys. They stay the same for as long as its lease has no gap. */
    Map<String, Long> tokensOf(int index) {
        Map<String, Long> held = new HashMap<>();
        for (String key : KEYS)
            rings.on(cluster.node(index)).fencingToken(key).ifPresent(token -> held.put(key, token));
        return held;
    }

    void assertKeepsItsLease(int seconds, int... members) {
        cluster.always(
                "the healthy members keep their leases",
                Duration.ofSeconds(seconds),
                () -> IntStream.of(members)
                        .allMatch(index -> rings.on(cluster.node(index))
                                .unavailableReason()
                                .isEmpty()));
    }
}
