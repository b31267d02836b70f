package dev.grapevine.inspect;

import static dev.grapevine.system.Conditions.within;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.cli.Main;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.Writer;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Runs {@code grapevine inspect ... --http}, {@code ui} or {@code demo --ui} on its own thread. */
public final class RunningInspector implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final HttpClient http = HttpClient.newHttpClient();
    private final Thread thread;
    public final String address;

    public RunningInspector(String... arguments) throws InterruptedException {
        this(commandLine("inspect", arguments, "--interval=200ms", "--json"), false);
    }

    public static RunningInspector ui(String... arguments) {
        return new RunningInspector(commandLine("ui", arguments), true);
    }

    public static RunningInspector demo(String... arguments) {
        return new RunningInspector(commandLine("demo", arguments, "--ui"), true);
    }

    private static List<String> commandLine(String command, String[] arguments, String... options) {
        List<String> line = new ArrayList<>(List.of(command));
        line.addAll(List.of(arguments));
        line.addAll(List.of(options));
        line.add("--http=127.0.0.1:0");
        return line;
    }

    private RunningInspector(List<String> line, boolean keepsOutput) {
        StringWriter err = new StringWriter();
        thread = Thread.ofPlatform()
                .start(() -> Main.run(
                        new PrintWriter(keepsOutput ? err : Writer.nullWriter()),
                        new PrintWriter(err),
                        line.toArray(String[]::new)));
        Matcher matcher = Pattern.compile("Open (\\S+) in a browser").matcher("");
        within(TIMEOUT).until(() -> {
            assertThat(thread.isAlive()).as(err::toString).isTrue();
            return matcher.reset(err.toString()).find();
        });
        address = matcher.group(1);
    }

    /** Polls {@code path} until the response contains {@code expected}, and returns that response. */
    public String await(String path, String expected) {
        HttpRequest request = HttpRequest.newBuilder(URI.create(address + path)).build();
        return within(TIMEOUT)
                .until(() -> http.send(request, BodyHandlers.ofString()).body(), body -> body.contains(expected));
    }

    @Override
    public void close() {
        thread.interrupt();
        http.shutdownNow();
        within(TIMEOUT).until(() -> !thread.isAlive()); // it may be writing its report
    }
}
