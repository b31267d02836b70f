package dev.grapevine.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.grapevine.system.SpringBuild.Release;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Sends the same requests to one application on Spring Session's own stores and on Grapevine (docs/reference/sessions.md). */
@Tag("long")
@Timeout(value = 40, unit = TimeUnit.MINUTES)
class SessionComparisonIT {
    private static final List<String> PROPERTIES = List.of(
            "spring.security.user.name=ann",
            "spring.security.user.password=secret",
            "server.tomcat.max-keep-alive-requests=-1",
            "server.tomcat.keep-alive-timeout=10m");
    private static final int ROUNDS = Integer.getInteger("grapevine.rounds", 28);
    private static final Duration SAMPLE = Duration.ofSeconds(2);

    private final Deque<AutoCloseable> processes = new ArrayDeque<>();

    @TempDir
    Path directory;

    @AfterEach
    void stopAll() throws Exception {
        while (!processes.isEmpty()) processes.pop().close();
    }

    private static Map<String, Function<PortalUser, String>> situations() {
        Map<String, Function<PortalUser, String>> all = new LinkedHashMap<>();
        all.put(
                "Two requests set different attributes",
                user -> user.overlap("set:a:1", "set:b:2") + user.send("get:a,get:b"));
        all.put(
                "Two requests add the same attribute; the slow one sets 1",
                user -> user.overlap("set:a:1", "set:a:2") + user.send("get:a"));
        all.put(
                "A slow request sets an attribute to 1 that another has removed",
                user -> user.overlap("set:old:1", "remove:old") + user.send("get:old"));
        all.put(
                "A slow request reads while another shortens the timeout to 2 s; 4 s later",
                user -> user.overlap("nothing", "timeout:2") + after(4, () -> user.send("exists")));
        all.put("A slow request writes after the logout", user -> {
            PortalUser thief = user.copy();
            return user.overlap("set:a:1", "logout") + thief.send("exists");
        });
        all.put(
                "A slow request changes the id after the logout",
                user -> user.overlap("rename", "logout") + user.send("exists"));
        all.put(
                "A list is changed without `setAttribute`",
                user -> user.send("list") + user.send("mutate") + user.send("get:list"));
        all.put(
                "An attribute has a class of the application, which no property lists",
                user -> user.send("cart").isEmpty() ? "stored" : "the request fails");
        all.put("The timeout is 0", user -> user.send("timeout:0") + user.send("exists"));
        all.put("The timeout is negative", user -> user.send("timeout:-1") + user.send("exists"));
        all.put("The sessions of a user who has one", user -> user.send("user:bob") + user.send("sessions:bob"));
        all.put("Events of a logout", user -> eventsOf(user, "logout"));
        all.put("Events within 4 s of a session with a timeout of 1 s", user -> eventsOf(user, "timeout:1"));
        return all;
    }

    private static String eventsOf(PortalUser user, String step) {
        String response = user.send("exists,id," + step);
        assertThat(response).as("a session that was never saved has no events").startsWith("exists, ");
        String id = response.substring("exists, ".length());
        String events = after(4, () -> user.send("events:" + id));
        return events.isEmpty() ? "none" : events;
    }

    private static String after(int seconds, Supplier<String> request) {
        return await().pollDelay(Duration.ofSeconds(seconds)).until(request::get, response -> true);
    }

    @Test
    void theStoresDifferAsTheGuideSays() throws Exception {
        SpringBuild redis = build(Release.BOOT_4, "data-redis");
        String server = startRedis();
        List<SpringProcess> stores = List.of(
                start(build(Release.BOOT_4, "jdbc"), "spring.session.jdbc.initialize-schema=always"),
                start(redis, server),
                start(
                        redis,
                        server,
                        "spring.session.data.redis.repository-type=indexed",
                        "spring.session.data.redis.namespace=indexed"),
                start(build(Release.BOOT_4, "")),
                start(build(Release.BOOT_3, "")));
        StringBuilder table = new StringBuilder();
        situations().forEach((name, situation) -> {
            List<String> results = stores.stream()
                    .map(store -> {
                        PortalUser user = new PortalUser(store.awaitReady().port());
                        assertThat(user.send("set:old:0"))
                                .as("the first response")
                                .isEmpty();
                        return situation.apply(user);
                    })
                    .toList();
            assertThat(results.get(4)).as("on Spring Boot 3: " + name).isEqualTo(results.get(3));
            table.append("| ")
                    .append(name)
                    .append(" | ")
                    .append(String.join(" | ", results.subList(0, 4)))
                    .append(" |\n");
        });
        System.out.print(table);
        assertThat(Path.of("../docs/reference/sessions.md")).content().contains(table);
    }

    /** Prints the median time of requests that go to three instances in turn. All rounds but the last five are warm-up. */
    @Test
    void measure() throws Exception {
        SpringBuild redis = build(Release.BOOT_4, "data-redis").withOptimizingCompiler();
        SpringBuild grapevine = build(Release.BOOT_4, "").withOptimizingCompiler();
        String server = startRedis();
        List<String> seeds =
                Stream.generate(() -> "127.0.0.1:" + Ports.free()).limit(3).toList();
        List<SpringProcess> onRedis = new ArrayList<>();
        List<SpringProcess> onGrapevine = new ArrayList<>();
        for (String seed : seeds) {
            onRedis.add(start(redis, server));
            onGrapevine.add(start(grapevine, "grapevine.bind=" + seed, "grapevine.seeds=" + String.join(",", seeds)));
        }
        Map<String, PortalClient> clients = new TreeMap<>(Map.of(
                "logged in, Redis", new PortalClient(onRedis, true),
                "logged in, Grapevine", new PortalClient(onGrapevine, true),
                "plain, Redis", new PortalClient(onRedis, false),
                "plain, Grapevine", new PortalClient(onGrapevine, false)));
        clients.values().forEach(processes::push);
        Map<String, List<Long>> micros = new TreeMap<>();
        for (int round = 0; round < ROUNDS; round++)
            for (PortalClient.Kind kind : PortalClient.Kind.values())
                for (Map.Entry<String, PortalClient> client : clients.entrySet()) {
                    Duration time = kind == PortalClient.Kind.NO_SESSION ? SAMPLE.dividedBy(4) : SAMPLE;
                    micros.computeIfAbsent(kind + ", " + client.getKey(), name -> new ArrayList<>())
                            .add(Math.round(client.getValue().medianMicros(kind, time)));
                }
        micros.forEach((name, samples) -> System.out.printf(
                "| %s | %d us | %s |%n",
                name, samples.stream().skip(ROUNDS - 5L).sorted().toList().get(2), samples));
    }

    private SpringBuild build(Release release, String store) throws Exception {
        SpringBuild build = SpringBuild.sessions(directory, release, store);
        return (store.isEmpty() ? build.withGrapevine() : build).compile("Portal");
    }

    private String startRedis() throws IOException {
        Prerequisites.requireProgram("redis-server", "Debian package redis-server");
        String port = Integer.toString(Ports.free());
        ChildProcess server = new ChildProcess(new ProcessBuilder("redis-server", "--port", port, "--save", ""));
        processes.push(server);
        server.awaitOutput("Ready to accept");
        return "spring.data.redis.port=" + port;
    }

    private SpringProcess start(SpringBuild build, String... properties) throws IOException {
        SpringProcess process = build.start(
                "Portal",
                Stream.concat(PROPERTIES.stream(), Stream.of(properties)).toList());
        processes.push(process);
        return process;
    }
}
