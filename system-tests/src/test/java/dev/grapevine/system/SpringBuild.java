package dev.grapevine.system;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The applications in {@code src/test/resources/spring-cloud}, built as a user would: with Spring's BOMs and starters. */
public final class SpringBuild {
    /** A version of Spring Boot, its starter for Spring MVC, and its release train of Spring Cloud. */
    enum Release {
        BOOT_3("3.5.16", "web", "2025.0.3", "6.10.0"),
        BOOT_4("4.2.0", "webmvc", "2026.0.1", "7.9.0");

        private final String boot;
        private final String web;
        private final String cloud;
        private final String shedLock;

        Release(String boot, String web, String cloud, String shedLock) {
            this.boot = boot;
            this.web = web;
            this.cloud = cloud;
            this.shedLock = shedLock;
        }

        @Override
        public String toString() {
            return "Spring Boot " + boot + " and Spring Cloud " + cloud;
        }
    }

    private static final String JAVA =
            Path.of(System.getProperty("java.home"), "bin/java").toString();
    private static final List<String> STARTER_MODULES = List.of(
            "core",
            "node",
            "integrations/spring-boot",
            "integrations/micrometer",
            "integrations/jackson",
            "coordination",
            "integrations/caffeine");

    private final Path directory;
    private final String classPath;
    private int compilerTier = 1; // starts sooner

    private SpringBuild(Path directory, String classPath) {
        this.directory = directory;
        this.classPath = classPath;
    }

    /** Resolves Spring MVC, Actuator and Caffeine, and these starters of Spring Cloud. */
    static SpringBuild web(Path parent, Release release, String... cloudStarters) throws Exception {
        return resolve(parent, release, webDependencies(release) + starters("cloud", cloudStarters));
    }

    /** Like {@link #web}, with the load balancer and Spring Session. */
    static SpringBuild webWithAllFeatures(Path parent, Release release) throws Exception {
        return resolve(
                parent,
                release,
                webDependencies(release)
                        + starters("cloud", "loadbalancer")
                        + dependency("org.springframework.session", "spring-session-core", ""));
    }

    static SpringBuild gateway(Path parent, Release release) throws Exception {
        return resolve(
                parent,
                release,
                starters("boot", "actuator") + starters("cloud", "gateway-server-webflux", "loadbalancer"));
    }

    static SpringBuild webWithPrometheus(Path parent, Release release) throws Exception {
        return resolve(
                parent,
                release,
                webDependencies(release) + dependency("io.micrometer", "micrometer-registry-prometheus", ""));
    }

    static SpringBuild lockLibraries(Path parent, Release release) throws Exception {
        return resolve(
                parent,
                release,
                starters("boot", "integration")
                        + dependency(
                                "net.javacrumbs.shedlock",
                                "shedlock-spring",
                                "<version>" + release.shedLock + "</version>"));
    }

    /** Resolves Spring MVC, Spring Security, and Spring Session with the store {@code jdbc}, {@code data-redis}, or none if that is empty. */
    static SpringBuild sessions(Path parent, Release release, String store) throws Exception {
        String module = store.isEmpty() ? "core" : store;
        String session = release == Release.BOOT_3
                ? dependency("org.springframework.session", "spring-session-" + module, "")
                : store.isEmpty()
                        ? dependency("org.springframework.boot", "spring-boot-session", "")
                        : starters("boot", "session-" + store);
        String database = store.equals("jdbc") ? dependency("com.h2database", "h2", "") : "";
        return resolve(parent, release, starters("boot", release.web, "security") + session + database);
    }

    /** Returns a class path with {@code SoakSessions} and all that it needs. */
    public static String soakSessions(Path parent, Path testClasses) throws Exception {
        SpringBuild spring = resolve(
                        parent,
                        Release.BOOT_4,
                        dependency("org.springframework.session", "spring-session-core", "")
                                + dependency("org.springframework", "spring-context", ""))
                .withGrapevine();
        return new SpringBuild(spring.directory, spring.classPath + ":" + testClasses)
                .compile("SoakSessions")
                .classPath;
    }

    /** Resolves the fabric8 client that Spring Cloud Kubernetes uses. */
    static SpringBuild kubernetesClient(Path parent, Release release) throws Exception {
        return resolve(parent, release, dependency("io.fabric8", "kubernetes-client", ""));
    }

    private static String webDependencies(Release release) {
        return starters("boot", release.web, "actuator", "cache")
                + dependency("com.github.ben-manes.caffeine", "caffeine", "");
    }

    private static SpringBuild resolve(Path parent, Release release, String dependencies) throws Exception {
        Path directory = Files.createTempDirectory(parent, "build");
        Files.writeString(directory.resolve("pom.xml"), """
                <project><modelVersion>4.0.0</modelVersion><groupId>c</groupId><artifactId>c</artifactId><version>1</version>
                <dependencyManagement><dependencies>%s</dependencies></dependencyManagement>
                <dependencies>%s</dependencies></project>""".formatted(
                        bom("boot", release.boot) + bom("cloud", release.cloud), dependencies));
        String maven = Path.of("../scripts/maven").toAbsolutePath().toString();
        ProcessBuilder command =
                new ProcessBuilder(maven, "-q", "-B", "dependency:build-classpath", "-Dmdep.outputFile=classpath");
        command.environment().put("MAVEN_OPTS", "-XX:TieredStopAtLevel=1");
        ChildProcess.run(0, command.directory(directory.toFile()), Duration.ofMinutes(20));
        return new SpringBuild(directory, directory + ":" + Files.readString(directory.resolve("classpath")));
    }

    private static String starters(String project, String... names) {
        return Arrays.stream(names)
                .map(name -> dependency("org.springframework." + project, "spring-" + project + "-starter-" + name, ""))
                .collect(Collectors.joining());
    }

    private static String bom(String project, String version) {
        return dependency(
                "org.springframework." + project,
                "spring-" + project + "-dependencies",
                "<version>" + version + "</version><type>pom</type><scope>import</scope>");
    }

    private static String dependency(String group, String artifact, String more) {
        return "<dependency><groupId>%s</groupId><artifactId>%s</artifactId>%s</dependency>"
                .formatted(group, artifact, more);
    }

    /** Adds the starter and its dependencies, as this build has compiled them. */
    SpringBuild withGrapevine() {
        return withModules(STARTER_MODULES);
    }

    SpringBuild withModules(List<String> modules) {
        StringBuilder path = new StringBuilder(classPath);
        for (String module : modules) {
            Path classes = Path.of("..", module, "target/classes").toAbsolutePath();
            assertThat(classes).as("built by scripts/long-runs spring").isDirectory();
            path.append(':').append(classes);
        }
        return new SpringBuild(directory, path.toString());
    }

    SpringBuild compile(String... classes) throws Exception {
        javac(Arrays.stream(classes).map(name -> "src/test/resources/spring-cloud/" + name + ".java"));
        return this;
    }

    /** Does what Spring Boot's build plugins do for ahead-of-time processing, and tells the application to use the result. */
    SpringBuild processAheadOfTime(String mainClass, String... properties) throws Exception {
        Path output = Files.createTempDirectory(directory, "aot");
        List<String> command = new ArrayList<>(command(mainClass));
        command.add(command.size() - 1, "org.springframework.boot.SpringApplicationAotProcessor");
        for (String kind : List.of("sources", "resources", "classes"))
            command.add(output.resolve(kind).toString());
        command.addAll(List.of("c", "c"));
        for (String property : properties) command.add("--" + property);
        ChildProcess.run(0, new ProcessBuilder(command), Duration.ofMinutes(5));
        SpringBuild processed = new SpringBuild(directory, classPath + ":" + output.resolve("classes"));
        try (Stream<Path> files = Files.walk(output.resolve("sources"))) {
            processed.javac(files.map(Path::toString).filter(name -> name.endsWith(".java")));
        }
        Files.writeString(directory.resolve("spring.properties"), "spring.aot.enabled=true");
        return processed;
    }

    private void javac(Stream<String> files) throws Exception {
        List<String> command = new ArrayList<>(List.of(
                JAVA + "c",
                "-J-XX:TieredStopAtLevel=1",
                "-parameters",
                "-proc:none",
                "-cp",
                classPath,
                "-d",
                directory.toString()));
        files.forEach(command::add);
        ChildProcess.run(0, new ProcessBuilder(command), Duration.ofMinutes(5));
    }

    /** Lets the applications run with the JVM's usual JIT compilers, for a measurement. */
    SpringBuild withOptimizingCompiler() {
        compilerTier = 4;
        return this;
    }

    /** Starts an application under its name in lower case, on a port of its own. */
    SpringProcess start(String mainClass, List<String> properties) throws IOException {
        String name = mainClass.toLowerCase(Locale.ROOT);
        int port = Ports.free();
        List<String> command = new ArrayList<>(command(mainClass));
        command.addAll(List.of("--spring.application.name=" + name, "--server.port=" + port));
        for (String property : properties) command.add("--" + property);
        return new SpringProcess(new ChildProcess(new ProcessBuilder(command)), port);
    }

    List<String> command(String mainClass) {
        return List.of(
                JAVA,
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=" + compilerTier,
                "-Xmx256m",
                "-cp",
                classPath,
                mainClass.toLowerCase(Locale.ROOT) + "." + mainClass);
    }
}
