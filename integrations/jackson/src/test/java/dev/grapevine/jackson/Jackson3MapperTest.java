package dev.grapevine.jackson;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.jackson.JacksonCodecTest.Circle;
import java.lang.reflect.Type;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.type.TypeBindings;
import tools.jackson.databind.type.TypeFactory;
import tools.jackson.databind.type.TypeModifier;
import tools.jackson.module.kotlin.KotlinModule;

class Jackson3MapperTest {
    @Test
    void aStrictMapperBecomesSafeAndTolerantInItsCopyOnly() {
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
        JsonMapper mapper = JsonMapper.builder()
                .addModule(withModifier)
                .enable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                .enable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
                .build();

        JacksonCodecTest.assertSafeAndTolerant(type -> JacksonCodec.of(type, mapper));
        assertThat(mapper.readValue("\"java.lang.String\"", Class.class)).isEqualTo(String.class);
    }

    @Test
    void theMappersNamingApplies() {
        JsonMapper mapper = JsonMapper.builder()
                .propertyNamingStrategy(PropertyNamingStrategies.UPPER_CAMEL_CASE)
                .build();

        assertThat(JacksonCodec.of(Circle.class, mapper).encode(new Circle(1)))
                .isEqualTo(JacksonCodecTest.json("{'Radius':1}"));
    }

    @Test
    void kotlinNeedsItsModule() {
        JsonMapper mapper = JsonMapper.builder()
                .addModule(new KotlinModule.Builder().build())
                .build();

        JacksonCodecTest.assertDecodesKotlin(type -> JacksonCodec.of(type, mapper));
        JacksonCodecTest.assertAsksForTheKotlinModule(
                type -> JacksonCodec.of(type, new JsonMapper()), "tools.jackson.module");
    }
}
