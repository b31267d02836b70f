package dev.grapevine.jackson;

import dev.grapevine.Codec;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JacksonModule;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.ObjectWriter;
import tools.jackson.databind.SerializationFeature;
import tools.jackson.databind.deser.BeanDeserializerBuilder;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.type.TypeFactory;
import tools.jackson.databind.type.TypeModifier;
import tools.jackson.databind.util.LookupCache;
import tools.jackson.databind.util.SimpleLookupCache;

/** Loaded only if Jackson 3 is there. */
final class Jackson3Mapper implements Mapper {
    private static @Nullable Mapper shared; // guarded by the class

    private final ObjectMapper mapper;

    private Jackson3Mapper(ObjectMapper original) {
        mapper = original.rebuild()
                .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                .disable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
                .addModule(new SimpleModule("grapevine").setDeserializerModifier(new KotlinCheck()))
                .typeFactory(new NoClassLoading(newCache(), null))
                .build();
    }

    static synchronized Mapper shared() {
        if (shared == null)
            shared = new Jackson3Mapper(JsonMapper.builder()
                    .addModules(OptionalModules.create(JacksonModule.class, "tools.jackson.module.kotlin.KotlinModule"))
                    .enable(SerializationFeature.ORDER_MAP_ENTRIES_BY_KEYS)
                    .disable(SerializationFeature.FAIL_ON_ORDER_MAP_BY_INCOMPARABLE_KEY)
                    .build());
        return shared;
    }

    static Mapper copyOf(Object mapper) {
        return new Jackson3Mapper((ObjectMapper) mapper);
    }

    @Override
    public <T> Codec<T> codec(Type type) {
        JavaType resolved = mapper.constructType(type);
        ObjectReader reader = mapper.readerFor(resolved);
        ObjectWriter writer = mapper.writerFor(resolved);
        return Codec.of(writer::writeValueAsBytes, reader::readValue);
    }

    private static final class KotlinCheck extends ValueDeserializerModifier {
        private static final long serialVersionUID = 1;

        @Override
        public BeanDeserializerBuilder updateBuilder(
                DeserializationConfig config, BeanDescription.Supplier bean, BeanDeserializerBuilder builder) {
            MissingKotlinModuleException.check(
                    bean.getBeanClass(), config.getAnnotationIntrospector().allIntrospectors(), "tools.jackson.module");
            return builder;
        }
    }

    private static LookupCache<Object, JavaType> newCache() {
        return new SimpleLookupCache<>(16, TypeFactory.DEFAULT_MAX_CACHE_SIZE);
    }

    /** Jackson turns every class name into a class through its type factory. */
    private static final class NoClassLoading extends TypeFactory {
        private static final long serialVersionUID = 1;

        NoClassLoading(LookupCache<Object, JavaType> cache, TypeModifier @Nullable [] modifiers) {
            super(cache, modifiers, null);
        }

        @Override
        public Class<?> findClass(String name) {
            throw new IllegalArgumentException(CLASS_NAMES_ARE_NOT_LOADED);
        }

        // The inherited versions of these would return a factory that loads classes again.

        @Override
        public TypeFactory snapshot() {
            return this;
        }

        @Override
        public TypeFactory withClassLoader(ClassLoader loader) {
            return this;
        }

        @Override
        public TypeFactory withCache(LookupCache<Object, JavaType> cache) {
            return new NoClassLoading(cache, _modifiers);
        }

        @Override
        public TypeFactory withModifier(TypeModifier modifier) {
            List<TypeModifier> modifiers = new ArrayList<>(List.of(modifier));
            if (_modifiers != null) modifiers.addAll(List.of(_modifiers));
            return new NoClassLoading(newCache(), modifiers.toArray(TypeModifier[]::new));
        }
    }
}
