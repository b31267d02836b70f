package dev.grapevine.agent.discovery;

import dev.grapevine.agent.report.Keys;
import dev.grapevine.agent.serf.Signals;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** An agent that has its process to itself: it heeds signals, and keeps the heap small. */
public final class AgentProcess {
    /** The settings that have an option of their own, by that option. */
    static final Map<String, String> SETTINGS = Map.of(
            "--name", "name",
            "--cluster", "cluster",
            "--bind", "bind",
            "--join", "join",
            "--http", "http.address",
            "--dns", "dns.address");

    private static final Duration TIDY = Duration.ofSeconds(5);

    private AgentProcess() {}

    /**
     * Runs an agent until its end, if the command line is plain and the agent starts. Returns false otherwise: then
     * {@link AgentCommand} knows what to do or to say.
     */
    public static boolean runPlainly(List<String> options) throws InterruptedException {
        Map<String, String> given = plain(options);
        if (given == null) return false;
        Map<String, Object> values = new HashMap<>();
        given.forEach((option, value) -> {
            if (SETTINGS.containsKey(option))
                values.put(SETTINGS.get(option), option.equals("--join") ? List.of(value.split(",")) : value);
        });
        String config = given.get("--config");
        Supplier<Settings> sources =
                () -> Settings.of(values, config == null ? null : Path.of(config), System.getenv());
        Settings settings;
        Agent agent;
        try {
            String keyFile = given.get("--key-file");
            if (keyFile != null) {
                byte[] key = Keys.read(List.of(Path.of(keyFile))).getFirst();
                values.put("key", Base64.getEncoder().encodeToString(key));
            }
            settings = sources.get();
            agent = Agent.start(settings);
        } catch (IOException | RuntimeException explainedByTheCommand) {
            return false;
        }
        serve(agent, settings, sources, System.out::println, System.err::println);
        return true;
    }

    /** The values by their options; null unless each option is known, comes once and has a value that is no option. */
    static @Nullable Map<String, String> plain(List<String> options) {
        Map<String, String> given = new HashMap<>();
        for (int i = 0; i < options.size(); ) {
            String[] parts = options.get(i++).split("=", 2);
            String option = parts[0];
            String value = parts.length == 2 ? parts[1] : i < options.size() ? options.get(i++) : "";
            boolean known = SETTINGS.containsKey(option) || option.equals("--config") || option.equals("--key-file");
            if (!known || value.isEmpty() || value.startsWith("-") || value.startsWith("@")) return null;
            if (given.put(option, value) != null) return null;
        }
        return given;
    }

    /** Returns when the agent has ended. */
    static void serve(
            Agent agent, Settings started, Supplier<Settings> sources, Consumer<String> out, Consumer<String> err)
            throws InterruptedException {
        Runtime runtime = Runtime.getRuntime();
        runtime.addShutdownHook(new Thread(agent::close));
        Signals.on("HUP", () -> reload(agent, started, sources, out, err));
        out.accept(agent.describe());
        // Java 25 lets the heap grow to its limit before it looks for garbage among older objects.
        long heapBytes = runtime.totalMemory();
        while (!agent.awaitEnd(TIDY)) {
            if (runtime.totalMemory() <= heapBytes) continue;
            System.gc();
            heapBytes = runtime.totalMemory();
        }
    }

    private static void reload(
            Agent agent, Settings started, Supplier<Settings> sources, Consumer<String> out, Consumer<String> err) {
        try {
            Settings settings = sources.get();
            agent.reload(settings);
            List<String> later = settings.changedSince(started);
            out.accept("read the settings again"
                    + (later.isEmpty() ? "" : "; restart the agent to change " + String.join(", ", later)));
        } catch (RuntimeException wrong) {
            err.accept("grapevine agent: the old settings stay: " + wrong.getMessage());
        }
    }
}
