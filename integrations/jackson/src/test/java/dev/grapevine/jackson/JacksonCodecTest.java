package dev.grapevine.jackson;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import dev.grapevine.LwwMap;
import dev.grapevine.testkit.SimulatedCluster;
import io.javalin.http.Cookie;
import java.lang.reflect.Type;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.Month;
import java.time.OffsetDateTime;
import java.time.Year;
import java.time.YearMonth;
import java.time.temporal.ChronoUnit;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Names no type of either Jackson, so that {@link ClassPathTest} can run it with each. */
class JacksonCodecTest {
    record Old(String name, int size) {}

    record New(String name, long limit, @Nullable Instant since) {}

    record NamesItsClass(
            @JsonTypeInfo(use = JsonTypeInfo.Id.CLASS) Shape shape) {}

    record HasAClass(Class<?> type) {}

    sealed interface Shape {}

    record Circle(int radius) implements Shape {}

    record Drawing(
            @JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME) Shape shape) {}

    record Everything(
            Instant instant,
            Duration duration,
            LocalDate date,
            OffsetDateTime time,
            YearMonth yearMonth,
            Year year,
            Month month,
            ChronoUnit unit,
            Optional<Circle> present,
            Optional<String> absent,
            byte[] bytes,
            Map<Month, BigDecimal> byMonth,
            Map<ChronoUnit, DayOfWeek> byUnit,
            UUID id) {}

    record Session(Cookie cookie) {}

    record Generic(Map<String, Long> map, List<Optional<Circle>> circles, List<Cookie> cookies) {}

    /** Returns the type of a component of {@link Generic}. */
    static Type generic(String name) {
        try {
            return Generic.class.getDeclaredField(name).getGenericType();
        } catch (NoSuchFieldException e) {
            throw new IllegalArgumentException(name, e);
        }
    }

    static byte[] json(String text) {
        return text.replace('\'', '"').getBytes(StandardCharsets.UTF_8);
    }

    /** Checks what holds with any mapper. */
    static void assertSafeAndTolerant(Function<Type, JacksonCodec<Object>> codecs) {
        assertThat(codecs.apply(New.class).decode(json("{'name':'a','size':1}")))
                .isEqualTo(new New("a", 0, null));
        assertThat(codecs.apply(generic("circles")).decode(json("[{'radius':1},null]")))
                .isEqualTo(List.of(Optional.of(new Circle(1)), Optional.empty()));

        byte[] drawing = json("{'shape':{'@type':'Circle','radius':1}}");
        assertThat(codecs.apply(Drawing.class).encode(new Drawing(new Circle(1))))
                .isEqualTo(drawing);
        assertThat(codecs.apply(Drawing.class).decode(drawing)).isEqualTo(new Drawing(new Circle(1)));

        for (Object value : List.of(new NamesItsClass(new Circle(1)), new HasAClass(String.class))) {
            JacksonCodec<Object> codec = codecs.apply(value.getClass());
            byte[] bytes = codec.encode(value);
            assertThatThrownBy(() -> codec.decode(bytes)).hasMessageContaining("not loaded");
        }
    }

    static void assertDecodesKotlin(Function<Type, JacksonCodec<Object>> codecs) {
        JacksonCodec<Object> codec = codecs.apply(Cookie.class);
        Cookie cookie = new Cookie("a", "b", "/c", 5, true, true);
        assertThat(codec.decode(codec.encode(cookie))).isEqualTo(cookie);
        assertThat(codecs.apply(generic("cookies")).decode(json("[{'name':'a','value':'b','added':1}]")))
                .as("default values")
                .isEqualTo(List.of(new Cookie("a", "b", "/", -1)));
        assertThatThrownBy(() -> codec.decode(json("{'name':'a'}")), "not nullable")
                .hasMessageContaining("value");
    }

    static void assertAsksForTheKotlinModule(Function<Type, JacksonCodec<Object>> codecs, String group) {
        for (Type type : List.of(Cookie.class, Session.class, generic("cookies")))
            assertThatThrownBy(() -> codecs.apply(type))
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageContaining("Cookie is a Kotlin class: add " + group + ":jackson-module-kotlin");
    }

    @Test
    void bothVersionsOfARecordReadEachOther() {
        try (SimulatedCluster cluster = SimulatedCluster.of(2, 1)) {
            cluster.awaitJoined();
            LwwMap<Old> older = cluster.node(0).state().lwwMap("m", JacksonCodec.of(Old.class));
            LwwMap<New> newer = cluster.node(1).state().lwwMap("m", JacksonCodec.of(New.class));
            older.put("a", new Old("a", 1)).join().replicatedToAll().join();
            newer.put("b", new New("b", 2, Instant.EPOCH))
                    .join()
                    .replicatedToAll()
                    .join();
            assertThat(older.asMap()).isEqualTo(Map.of("a", new Old("a", 1), "b", new Old("b", 0)));
            assertThat(newer.asMap())
                    .isEqualTo(Map.of("a", new New("a", 0, null), "b", new New("b", 2, Instant.EPOCH)));
        }
    }

    @Test
    void equalMapsHaveEqualBytes() {
        JacksonCodec<Map<String, Long>> codec = JacksonCodec.of(generic("map"));
        TreeMap<String, Long> map = new TreeMap<>(Map.of("a", 1L, "b", 2L));
        assertThat(codec.encode(new LinkedHashMap<>(map.reversed()))).isEqualTo(codec.encode(map));
        assertThat(codec.decode(codec.encode(map))).isEqualTo(map);
    }

    @Test
    void theDefaultMapperIsSafeAndTolerant() {
        assertSafeAndTolerant(JacksonCodec::of);
    }

    @Test
    void theDefaultMapperDecodesKotlin() {
        assertDecodesKotlin(JacksonCodec::of);
    }

    @Test
    void everyJacksonWritesAndReadsTheSameBytes() {
        JacksonCodec<Everything> codec = JacksonCodec.of(Everything.class);
        Everything value = new Everything(
                Instant.ofEpochSecond(1, 5),
                Duration.ofMillis(1_500),
                LocalDate.of(2026, 1, 2),
                OffsetDateTime.parse("2026-01-02T03:04:05Z"),
                YearMonth.of(2026, 1),
                Year.of(2026),
                Month.MARCH,
                ChronoUnit.HALF_DAYS,
                Optional.of(new Circle(1)),
                Optional.empty(),
                new byte[] {1},
                Map.of(Month.MAY, new BigDecimal("1.50")),
                Map.of(ChronoUnit.HALF_DAYS, DayOfWeek.MONDAY),
                new UUID(0, 1));
        String expected = """
                {"instant":"1970-01-01T00:00:01.000000005Z","duration":"PT1.5S","date":"2026-01-02",\
                "time":"2026-01-02T03:04:05Z","yearMonth":"2026-01","year":2026,"month":3,"unit":"HalfDays",\
                "present":{"radius":1},"absent":null,"bytes":"AQ==","byMonth":{"MAY":1.50},"byUnit":{"HalfDays":"MONDAY"},\
                "id":"00000000-0000-0000-0000-000000000001"}""";

        assertThat(codec.encode(value)).asString(StandardCharsets.UTF_8).isEqualTo(expected);
        assertThat(codec.decode(json(expected))).usingRecursiveComparison().isEqualTo(value);
    }

    @Test
    void somethingElseIsNoMapper() {
        assertThatThrownBy(() -> JacksonCodec.of(Old.class, "mapper"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("mapper must be an ObjectMapper of Jackson 2 or 3, not a java.lang.String");
    }
}
