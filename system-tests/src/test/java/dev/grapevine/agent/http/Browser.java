package dev.grapevine.agent.http;

import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** A real browser without a window, led by the DevTools protocol. Skips the test if there is none. */
public final class Browser implements AutoCloseable {
    private static final Pattern ADDRESS = Pattern.compile("listening on (ws://\\S+)");

    private final Process process;
    private final WebSocket socket;
    private final StringBuilder part = new StringBuilder();
    private CompletableFuture<JsonNode> answer = new CompletableFuture<>();
    private int asked;
    private String session = "";

    public Browser(Path folder) throws Exception {
        String program = List.of(System.getenv("PATH").split(File.pathSeparator)).stream()
                .map(each -> Path.of(each, "chromium"))
                .filter(Files::isExecutable)
                .map(Path::toString)
                .findFirst()
                .orElse(null);
        assumeThat(program).as("the program chromium is not installed").isNotNull();
        process = new ProcessBuilder(
                        program,
                        "--headless",
                        "--no-sandbox",
                        "--disable-gpu",
                        "--remote-debugging-port=0",
                        "--user-data-dir=" + folder)
                .redirectErrorStream(true)
                .start();
        socket = HttpClient.newHttpClient()
                .newWebSocketBuilder()
                .buildAsync(URI.create(address()), new Answers())
                .get(60, TimeUnit.SECONDS);
    }

    private String address() throws IOException {
        var lines = process.inputReader();
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            Matcher found = ADDRESS.matcher(line);
            if (!found.find()) continue;
            Thread.ofVirtual().start(() -> lines.lines().forEach(rest -> {}));
            return found.group(1);
        }
        throw new IOException("the browser did not start");
    }

    private final class Answers implements WebSocket.Listener {
        @Override
        public CompletionStage<?> onText(WebSocket from, CharSequence data, boolean last) {
            part.append(data);
            if (last) {
                JsonNode message = JsonMapper.shared().readTree(part.toString());
                part.setLength(0);
                if (message.path("id").asInt(-1) == asked) answer.complete(message);
            }
            from.request(1);
            return null;
        }
    }

    private JsonNode call(String method, Map<String, Object> parameters) throws Exception {
        answer = new CompletableFuture<>();
        Map<String, Object> message =
                new java.util.HashMap<>(Map.of("id", ++asked, "method", method, "params", parameters));
        if (!session.isEmpty()) message.put("sessionId", session);
        socket.sendText(JsonMapper.shared().writeValueAsString(message), true);
        return answer.get(60, TimeUnit.SECONDS).path("result");
    }

    public void open(String url) throws Exception {
        session = "";
        String target =
                call("Target.createTarget", Map.of("url", url)).path("targetId").asString();
        session = call("Target.attachToTarget", Map.of("targetId", target, "flatten", true))
                .path("sessionId")
                .asString();
    }

    /** The value of a script in the page, as a text. */
    public String run(String script) throws Exception {
        return call("Runtime.evaluate", Map.of("expression", script, "returnByValue", true))
                .path("result")
                .path("value")
                .asString();
    }

    /** Waits until the page shows this text; the test's timeout ends it otherwise. */
    public void awaitText(String selector, String wanted) throws Exception {
        while (!run("document.querySelector('" + selector + "')?.innerText ?? ''")
                .contains(wanted)) Thread.sleep(100);
    }

    /** The ids of the parts that the page shows, with spaces between them. */
    public String parts() throws Exception {
        return run("[...document.querySelectorAll('section:not([hidden])')].map(each => each.id).join(' ')");
    }

    @Override
    public void close() {
        socket.abort();
        process.destroyForcibly().onExit().join();
    }
}
