package dev.grapevine.jackson;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonFormat.Shape;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.AnnotationIntrospector;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.deser.BeanDeserializerBuilder;
import com.fasterxml.jackson.databind.deser.BeanDeserializerModifier;
import com.fasterxml.jackson.databind.introspect.Annotated;
import com.fasterxml.jackson.databind.introspect.AnnotatedClass;
import com.fasterxml.jackson.databind.introspect.NopAnnotationIntrospector;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.jsontype.NamedType;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.type.ClassStack;
import com.fasterxml.jackson.databind.type.TypeBindings;
import com.fasterxml.jackson.databind.type.TypeFactory;
import com.fasterxml.jackson.databind.util.LRUMap;
import dev.grapevine.Codec;
import java.io.IOException;
import java.lang.reflect.Type;
import java.time.Month;
import java.time.Year;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Loaded only if Jackson 2 is there. */
final class Jackson2Mapper implements Mapper {
    private static @Nullable Mapper shared; // guarded by the class

    private final ObjectMapper mapper;

    private Jackson2Mapper(ObjectMapper original) {
        mapper = new Copy(original)
                .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                .disable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
                .registerModule(new SimpleModule("grapevine").setDeserializerModifier(new KotlinCheck()))
                .setTypeFactory(new NoClassLoading(original.getTypeFactory()));
        mapper.setAnnotationIntrospectors(
                withSealedSubtypes(mapper.getSerializationConfig().getAnnotationIntrospector()),
                withSealedSubtypes(mapper.getDeserializationConfig().getAnnotationIntrospector()));
    }

    static synchronized Mapper shared() {
        if (shared == null) shared = new Jackson2Mapper(likeJackson3());
        return shared;
    }

    static Mapper copyOf(Object mapper) {
        return new Jackson2Mapper((ObjectMapper) mapper);
    }

    /** Returns a mapper with those defaults of Jackson 3 that decide what is written and accepted. */
    private static ObjectMapper likeJackson3() {
        JsonMapper.Builder builder = JsonMapper.builder()
                .addModules(OptionalModules.create(
                        com.fasterxml.jackson.databind.Module.class,
                        "com.fasterxml.jackson.datatype.jsr310.JavaTimeModule",
                        "com.fasterxml.jackson.datatype.jdk8.Jdk8Module",
                        "com.fasterxml.jackson.module.paramnames.ParameterNamesModule",
                        "com.fasterxml.jackson.module.kotlin.KotlinModule"))
                .addModule(new SimpleModule("grapevine-month")
                        .addSerializer(Month.class, new MonthWriter())
                        .addDeserializer(Month.class, new MonthReader()))
                .withConfigOverride(Year.class, year -> year.setFormat(JsonFormat.Value.forShape(Shape.NUMBER_INT)))
                .enable(MapperFeature.USE_STD_BEAN_NAMING)
                .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
                .enable(DeserializationFeature.READ_ENUMS_USING_TO_STRING)
                .enable(SerializationFeature.WRITE_ENUMS_USING_TO_STRING)
                .enable(SerializationFeature.ORDER_MAP_ENTRIES_BY_KEYS)
                .disable(SerializationFeature.FAIL_ON_EMPTY_BEANS)
                .disable(SerializationFeature.WRITE_DATES_AS_TIMESTAMPS)
                .disable(SerializationFeature.WRITE_DURATIONS_AS_TIMESTAMPS);
        // Older releases lack these. Without the first, sorting would also reorder the components of records.
        feature(MapperFeature.class, "SORT_CREATOR_PROPERTIES_BY_DECLARATION_ORDER")
                .ifPresent(feature -> builder.enable(feature, MapperFeature.SORT_PROPERTIES_ALPHABETICALLY));
        feature(MapperFeature.class, "FIX_FIELD_NAME_UPPER_CASE_PREFIX").ifPresent(builder::enable);
        feature(SerializationFeature.class, "FAIL_ON_ORDER_MAP_BY_INCOMPARABLE_KEY")
                .ifPresent(builder::disable);
        return builder.build();
    }

    private static <F extends Enum<F>> Optional<F> feature(Class<F> kind, String name) {
        return Arrays.stream(kind.getEnumConstants())
                .filter(feature -> feature.name().equals(name))
                .findAny();
    }

    private static AnnotationIntrospector withSealedSubtypes(AnnotationIntrospector introspector) {
        return AnnotationIntrospector.pair(introspector, new SealedSubtypes());
    }

    @Override
    public <T> Codec<T> codec(Type type) {
        JavaType resolved = mapper.constructType(type);
        ObjectReader reader = mapper.readerFor(resolved);
        ObjectWriter writer = mapper.writerFor(resolved);
        return new Codec<>() {
            @Override
            public byte[] encode(T value) throws IOException {
                return writer.writeValueAsBytes(value);
            }

            @Override
            public T decode(byte[] bytes) throws IOException {
                return reader.readValue(bytes);
            }
        };
    }

    /** {@link ObjectMapper#copy} fails for an application's subclass that does not override it. */
    private static final class Copy extends ObjectMapper {
        private static final long serialVersionUID = 1;

        Copy(ObjectMapper original) {
            super(original);
        }
    }

    /** Jackson 3 counts months from 1. Jackson 2 would take that for an ordinal, and read March as April. */
    private static final class MonthReader extends JsonDeserializer<Month> {
        @Override
        public Month deserialize(JsonParser parser, DeserializationContext context) throws IOException {
            return parser.hasToken(JsonToken.VALUE_STRING)
                    ? Month.valueOf(parser.getText())
                    : Month.of(parser.getIntValue());
        }
    }

    private static final class MonthWriter extends JsonSerializer<Month> {
        @Override
        public void serialize(Month month, JsonGenerator generator, SerializerProvider provider) throws IOException {
            generator.writeNumber(month.getValue());
        }
    }

    private static final class KotlinCheck extends BeanDeserializerModifier {
        private static final long serialVersionUID = 1;

        @Override
        public BeanDeserializerBuilder updateBuilder(
                DeserializationConfig config, BeanDescription bean, BeanDeserializerBuilder builder) {
            MissingKotlinModuleException.check(
                    bean.getBeanClass(),
                    config.getAnnotationIntrospector().allIntrospectors(),
                    "com.fasterxml.jackson.module");
            return builder;
        }
    }

    /** Finds the subtypes of a sealed type, as Jackson 3 does by itself. */
    private static final class SealedSubtypes extends NopAnnotationIntrospector {
        private static final long serialVersionUID = 1;

        @Override
        public @Nullable List<NamedType> findSubtypes(Annotated annotated) {
            if (!(annotated instanceof AnnotatedClass)
                    || !annotated.getRawType().isSealed()
                    || annotated.hasAnnotation(JsonSubTypes.class)) return null;
            return Arrays.stream(annotated.getRawType().getPermittedSubclasses())
                    .map(NamedType::new)
                    .toList();
        }
    }

    /** Jackson turns every class name into a class through its type factory. */
    private static final class NoClassLoading extends TypeFactory {
        private static final long serialVersionUID = 1;

        private final TypeFactory original;

        NoClassLoading(TypeFactory original) {
            super(new LRUMap<Object, JavaType>(16, DEFAULT_MAX_CACHE_SIZE));
            this.original = original;
        }

        @Override
        public Class<?> findClass(String name) {
            throw new IllegalArgumentException(CLASS_NAMES_ARE_NOT_LOADED);
        }

        /** Only the original has the type modifiers of the mapper's modules, such as that for {@code Optional}. */
        @Override
        protected JavaType _fromAny(ClassStack context, Type type, TypeBindings bindings) {
            return original.resolveMemberType(type, bindings);
        }
    }
}
