package dev.grapevine.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import java.io.File;
import java.lang.ref.WeakReference;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;

/** Each case has a JVM of its own, since it is the first application that starts the JVM's shared threads. */
@Tag("long")
class RedeployIT {
    @ParameterizedTest
    @ValueSource(strings = {"own", "shared"})
    void aClosedApplicationsClassLoaderIsCollected(String libraries, @TempDir Path folder) throws Exception {
        Process container = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-XX:SoftRefLRUPolicyMSPerMB=0", // Spring's caches
                        "-cp",
                        System.getProperty("java.class.path"),
                        Container.class.getName(),
                        libraries,
                        folder.toString())
                .redirectErrorStream(true)
                .start();
        String output = new String(container.getInputStream().readAllBytes(), UTF_8);
        assertThat(container.waitFor()).as(output).isZero();
    }

    /** Deploys the application with its own libraries, as a WAR has them, or with shared ones, as DevTools does. */
    static final class Container {
        public static void main(String[] arguments) throws Exception {
            boolean isShared = arguments[0].equals("shared");
            // Spring Boot's binder keeps the class loader of its first user. With DevTools that is the launcher.
            if (isShared)
                new Binder(new MapConfigurationPropertySource(Map.of("port", "1"))).bind("port", Integer.class);
            WeakReference<ClassLoader> loader = deploy(isShared, Path.of(arguments[1]));
            if (isShared) Grapevine.start("successor").every(Duration.ofMillis(1), () -> {}); // keeps the threads
            await().pollInterval(Duration.ofSeconds(2))
                    .atMost(Duration.ofSeconds(60))
                    .until(() -> {
                        System.gc();
                        return loader.refersTo(null);
                    });
        }

        private static WeakReference<ClassLoader> deploy(boolean isShared, Path folder) throws Exception {
            List<URL> jars = new ArrayList<>();
            for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1))
                jars.add(Path.of(entry).toUri().toURL());
            ClassLoader system = ClassLoader.getSystemClassLoader();
            ClassLoader loader = new URLClassLoader(jars.toArray(URL[]::new), system) {
                @Override
                protected synchronized Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
                    Class<?> loaded = findLoadedClass(name);
                    if (loaded != null) return loaded;
                    boolean isOwn = !isShared && findResource(name.replace('.', '/') + ".class") != null;
                    return isOwn ? findClass(name) : super.loadClass(name, resolve);
                }
            };
            Thread.currentThread().setContextClassLoader(loader);
            loader.loadClass(Application.class.getName())
                    .getMethod("run", Path.class)
                    .invoke(null, folder);
            Thread.currentThread().setContextClassLoader(system);
            return new WeakReference<>(loader);
        }
    }

    public static final class Application {
        public static void run(Path folder) {
            try (var context = new AnnotationConfigApplicationContext()) {
                TestPropertyValues.of(
                                "grapevine.bind=0.0.0.0:0",
                                "grapevine.allow-plaintext=true",
                                "grapevine.data-directory=" + folder)
                        .applyTo(context);
                context.register(GrapevineAutoConfiguration.class);
                context.refresh();
                Grapevine node = context.getBean(Grapevine.class);
                node.state().lwwMap("prices", Codec.STRING).put("tea", "2").join();
                CompletableFuture<ClassLoader> ofListener = new CompletableFuture<>();
                node.onMessage(
                        "orders",
                        Codec.STRING,
                        order -> ofListener.complete(Thread.currentThread().getContextClassLoader()));
                node.topic("orders", Codec.STRING).publish("tea").join();
                if (!ofListener.join().equals(context.getClassLoader()))
                    throw new AssertionError("a listener has another class loader");
            }
        }
    }
}
