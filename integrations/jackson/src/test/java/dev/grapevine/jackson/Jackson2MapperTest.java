package dev.grapevine.jackson;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.jsontype.impl.LaissezFaireSubTypeValidator;
import com.fasterxml.jackson.datatype.jdk8.Jdk8Module;
import com.fasterxml.jackson.module.kotlin.KotlinModule;
import dev.grapevine.jackson.JacksonCodecTest.Circle;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class Jackson2MapperTest {
    @Test
    void aStrictMapperBecomesSafeAndTolerantInItsCopyOnly() throws IOException {
        ObjectMapper mapper = new ObjectMapper() { // a subclass, on which copy() fails
                    private static final long serialVersionUID = 1;
                };
        mapper.registerModule(new Jdk8Module()).enable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES);

        JacksonCodecTest.assertSafeAndTolerant(type -> JacksonCodec.of(type, mapper));
        assertThat(mapper.readValue("\"java.lang.String\"", Class.class)).isEqualTo(String.class);
    }

    @Test
    void defaultTypingLoadsNoClassEvenIfTheMapperHasLoadedItBefore() throws IOException {
        ObjectMapper mapper = new ObjectMapper().activateDefaultTyping(LaissezFaireSubTypeValidator.instance);
        mapper.setTypeFactory(mapper.getTypeFactory().withClassLoader(Circle.class.getClassLoader()));
        JacksonCodec<Object> before = JacksonCodec.of(Object.class, mapper);
        byte[] bytes = before.encode(new Circle(1));

        assertThat(mapper.readValue(bytes, Object.class)).isEqualTo(new Circle(1));
        assertThatThrownBy(() -> before.decode(bytes)).hasMessageContaining("not loaded");
        assertThatThrownBy(() -> JacksonCodec.of(Object.class, mapper).decode(bytes))
                .hasMessageContaining("not loaded");
    }

    @Test
    void theMappersNamingApplies() {
        ObjectMapper mapper = new ObjectMapper().setPropertyNamingStrategy(PropertyNamingStrategies.UPPER_CAMEL_CASE);

        assertThat(JacksonCodec.of(Circle.class, mapper).encode(new Circle(1)))
                .isEqualTo(JacksonCodecTest.json("{'Radius':1}"));
    }

    @Test
    void kotlinNeedsItsModule() {
        ObjectMapper mapper = new ObjectMapper().registerModule(new KotlinModule.Builder().build());

        JacksonCodecTest.assertDecodesKotlin(type -> JacksonCodec.of(type, mapper));
        JacksonCodecTest.assertAsksForTheKotlinModule(
                type -> JacksonCodec.of(type, new ObjectMapper()), "com.fasterxml.jackson.module");
    }
}
