package dev.grapevine.jackson;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import dev.grapevine.TypedMap;
import dev.grapevine.testkit.SimulatedCluster;
import java.lang.reflect.Type;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.type.TypeBindings;
import tools.jackson.databind.type.TypeFactory;
import tools.jackson.databind.type.TypeModifier;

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

    @Test
    void bothVersionsOfARecordReadEachOther() {
        try (SimulatedCluster cluster = SimulatedCluster.of(2, 1)) {
            cluster.awaitJoined();
            TypedMap<Old> older = cluster.node(0).state().lwwMap("m", JacksonCodec.of(Old.class));
            TypedMap<New> newer = cluster.node(1).state().lwwMap("m", JacksonCodec.of(New.class));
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
        JacksonCodec<Map<String, Long>> codec = JacksonCodec.of(new TypeReference<>() {});
        TreeMap<String, Long> map = new TreeMap<>(Map.of("a", 1L, "b", 2L));
        assertThat(codec.encode(new LinkedHashMap<>(map.reversed()))).isEqualTo(codec.encode(map));
        assertThat(codec.decode(codec.encode(map))).isEqualTo(map);
    }

    @Test
    void noClassIsLoadedByName() {
        SimpleModule withModifier = new SimpleModule() {
            private static final long serialVersionUID = 1;

            @Override
            public void setupModule(SetupContext context) {
                context.addTypeModifier(new TypeModifier() {
                    @Override
                    public JavaType modifyType(
                            JavaType type, Type declared, TypeBindings bindings, TypeFactory factory) {
                        return type;
                    }
                });
            }
        };
        JsonMapper own = JsonMapper.builder().addModule(withModifier).build();
        for (JacksonCodec<NamesItsClass> codec :
                List.of(JacksonCodec.of(NamesItsClass.class), JacksonCodec.of(NamesItsClass.class, own)))
            assertThatThrownBy(() -> codec.decode(codec.encode(new NamesItsClass(new Circle(1)))))
                    .hasMessageContaining("not loaded");
        JacksonCodec<HasAClass> codec = JacksonCodec.of(HasAClass.class, own);
        assertThatThrownBy(() -> codec.decode(codec.encode(new HasAClass(String.class))))
                .hasMessageContaining("not loaded");
    }

    @Test
    void aSealedInterfaceNeedsNoClassNames() {
        JacksonCodec<Drawing> codec = JacksonCodec.of(Drawing.class);
        assertThat(codec.decode(codec.encode(new Drawing(new Circle(1))))).isEqualTo(new Drawing(new Circle(1)));
    }
}
