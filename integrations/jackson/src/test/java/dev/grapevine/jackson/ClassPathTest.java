package dev.grapevine.jackson;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.DynamicContainer.dynamicContainer;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import dev.grapevine.Codec;
import dev.grapevine.core.Address;
import dev.grapevine.jackson.JacksonCodecTest.Circle;
import io.javalin.http.Cookie;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.module.Configuration;
import java.lang.module.ModuleFinder;
import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.net.URISyntaxException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicNode;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.platform.commons.support.ReflectionSupport;
import org.slf4j.Logger;

/** Runs the codec with what an application may have of Jackson, each in a class loader of its own. */
class ClassPathTest {
    private static final List<Path> JACKSON_3 =
            List.of(locationOf(tools.jackson.core.JsonParser.class), locationOf(tools.jackson.databind.JavaType.class));
    private static final Path ANNOTATIONS_3 = locationOf(com.fasterxml.jackson.annotation.JsonCreator.class);
    private static final Path KOTLIN_3 = locationOf(tools.jackson.module.kotlin.KotlinModule.class);

    private static Path locationOf(Class<?> type) {
        try {
            return Path.of(
                    type.getProtectionDomain().getCodeSource().getLocation().toURI());
        } catch (URISyntaxException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Returns a jar that the POM has copied. */
    private static Path jar(String release, String name) {
        return Path.of("target", "jackson-" + release, "jackson-" + name + ".jar");
    }

    private static List<Path> jackson2(String release) {
        return Stream.of("annotations", "core", "databind", "datatype-jdk8", "datatype-jsr310")
                .map(name -> jar(release, name))
                .toList();
    }

    private static List<Path> with(List<Path> jars, Path... more) {
        return Stream.concat(jars.stream(), Arrays.stream(more)).toList();
    }

    /** Returns a loader with its own copy of this package, and no Jackson but these jars. */
    private static ClassLoader loader(List<Path> jars) {
        ClassLoader rest = new ClassLoader(ClassPathTest.class.getClassLoader()) {
            @Override
            protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
                if (name.contains(".jackson.")) throw new ClassNotFoundException(name);
                return super.loadClass(name, resolve);
            }
        };
        List<URL> urls = new ArrayList<>();
        try {
            for (Path path : with(jars, locationOf(JacksonCodec.class), locationOf(ClassPathTest.class)))
                urls.add(path.toUri().toURL());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return new URLClassLoader(urls.toArray(URL[]::new), rest);
    }

    private static Class<?> in(ClassLoader loader, Class<?> type) {
        return ReflectionSupport.tryToLoadClass(type.getName(), loader).getNonNullOrThrow(IllegalStateException::new);
    }

    /** Finding the method resolves the signatures of all others, as a compiler or Spring would. */
    private static Object codec(ClassLoader loader, Type type) throws NoSuchMethodException {
        return ReflectionSupport.invokeMethod(
                in(loader, JacksonCodec.class).getDeclaredMethod("of", Type.class), null, type);
    }

    private static DynamicNode run(String name, List<Path> jars, Class<?>... testClasses) {
        ClassLoader loader = loader(jars);
        List<DynamicNode> tests = new ArrayList<>();
        for (Class<?> testClass : testClasses) {
            Object instance = ReflectionSupport.newInstance(in(loader, testClass));
            for (Method method : instance.getClass().getDeclaredMethods())
                if (method.isAnnotationPresent(Test.class))
                    tests.add(dynamicTest(method.getName(), () -> ReflectionSupport.invokeMethod(method, instance)));
        }
        return dynamicContainer(name, tests);
    }

    @TestFactory
    @Tag("slow")
    List<DynamicNode> theOtherTestsPassWith() {
        List<Path> quarkus = with(jackson2("quarkus"), jar("quarkus", "module-kotlin"));
        List<Path> oldest = with(jackson2("oldest"), jar("oldest", "module-kotlin"));
        List<Path> only3 = with(JACKSON_3, ANNOTATIONS_3, KOTLIN_3);
        return List.of(
                run("Quarkus' Jackson 2", quarkus, JacksonCodecTest.class, Jackson2MapperTest.class),
                run("the oldest Jackson 2", oldest, JacksonCodecTest.class, Jackson2MapperTest.class),
                run("only Jackson 3", only3, JacksonCodecTest.class, Jackson3MapperTest.class));
    }

    @Test
    void jackson2StandsInForAJackson3WhoseAnnotationsAreTooOld() throws Exception {
        assertThat(codec(loader(with(jackson2("quarkus"), JACKSON_3.toArray(Path[]::new))), Circle.class))
                .isNotNull();
        assertThatThrownBy(() -> codec(loader(with(JACKSON_3, jar("quarkus", "annotations"))), Circle.class))
                .hasMessageContaining("add a newer jackson-annotations");
    }

    @Test
    void aKotlinClassGoesToTheVersionThatHasTheModule() throws Exception {
        ClassLoader loader = loader(with(
                JACKSON_3,
                ANNOTATIONS_3,
                jar("quarkus", "core"),
                jar("quarkus", "databind"),
                jar("quarkus", "module-kotlin")));

        assertThat(((Codec<?>) codec(loader, Cookie.class)).decode(JacksonCodecTest.json("{'name':'a','value':'b'}")))
                .isEqualTo(new Cookie("a", "b"));
    }

    @Test
    void whatIsMissingIsNamed() {
        assertThatThrownBy(() -> codec(loader(List.of()), Circle.class))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("Jackson is missing: add tools.jackson.core:jackson-databind");
        assertThatThrownBy(() -> codec(loader(jackson2("quarkus")), Cookie.class))
                .hasMessageContaining("add com.fasterxml.jackson.module:jackson-module-kotlin");
    }

    @Test
    void eitherVersionSufficesOnTheModulePath() throws Exception {
        assertWorksAsModule(jackson2("quarkus"), "com.fasterxml.jackson.databind");
        assertWorksAsModule(with(JACKSON_3, ANNOTATIONS_3), "tools.jackson.databind");
    }

    private static void assertWorksAsModule(List<Path> jars, String databind) throws Exception {
        Path[] grapevine = Stream.of(JacksonCodec.class, Codec.class, Address.class, Logger.class)
                .map(ClassPathTest::locationOf)
                .toArray(Path[]::new);
        Configuration modules = ModuleLayer.boot()
                .configuration()
                .resolveAndBind(
                        ModuleFinder.of(with(jars, grapevine).toArray(Path[]::new)),
                        ModuleFinder.of(),
                        List.of("dev.grapevine.jackson", databind));
        ClassLoader loader = ModuleLayer.boot()
                .defineModulesWithOneLoader(modules, ClassLoader.getPlatformClassLoader())
                .findLoader("dev.grapevine.jackson");

        Object codec = codec(loader, Instant.class);
        assertThat(codec.getClass()
                        .getMethod("decode", byte[].class)
                        .invoke(codec, JacksonCodecTest.json("'1970-01-01T00:00:00Z'")))
                .isEqualTo(Instant.EPOCH);
    }
}
