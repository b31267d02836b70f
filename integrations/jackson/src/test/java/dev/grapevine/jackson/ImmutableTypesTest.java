package dev.grapevine.jackson;

import static org.assertj.core.api.Assertions.assertThat;

import java.math.BigDecimal;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Date;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ImmutableTypesTest {
    record Flat(int count, String name, BigDecimal price, Instant at, ChronoUnit unit) {}

    record Chain(Optional<Flat> flat, @Nullable Chain next) {}

    record Box<T>(T content) {}

    record Boxed(Box<Flat> box) {}

    sealed interface Shape {}

    record Circle(int radius) implements Shape {}

    sealed interface Event {}

    record Dated(Date date) implements Event {}

    record Tagged(List<String> tags) {}

    record Cycle(@Nullable Cycle next, Box<Flat> fine, Box<byte[]> bytes) {}

    record Anything(Optional<?> value) {}

    static final class Bean {
        public int count;
    }

    @ParameterizedTest
    @ValueSource(classes = {String.class, Flat.class, Chain.class, Boxed.class, Shape.class})
    void aTypeWhosePartsAreAllImmutableIs(Class<?> type) {
        assertThat(JacksonCodec.of(type).isImmutable()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(
            classes = {
                Object.class,
                byte[].class,
                Bean.class,
                Box.class,
                Event.class,
                Tagged.class,
                Cycle.class,
                Anything.class
            })
    void anyOtherIsOnlyIfItIsDeclared(Class<?> type) {
        assertThat(JacksonCodec.of(type).isImmutable()).isFalse();
        assertThat(JacksonCodec.of(type).immutable().isImmutable()).isTrue();
    }

    @Test
    void codecsForOneTypeAreEqualSoThatTheyShareDecodedValues() {
        assertThat(JacksonCodec.of(Flat.class))
                .isEqualTo(JacksonCodec.of(Flat.class))
                .hasSameHashCodeAs(JacksonCodec.of(Flat.class))
                .isNotEqualTo(JacksonCodec.of(Chain.class));
    }
}
