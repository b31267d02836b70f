package dev.grapevine.cli.inspect;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.cli.Main;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.Writer;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** {@code grapevine inspect ... --http} on a thread of its own. */
public final class RunningTap implements AutoCloseable {
    private final HttpClient http = HttpClient.newHttpClient();
    private final Thread thread;
    final String address;

    public RunningTap(String... words) throws InterruptedException {
        List<String> line = new ArrayList<>(List.of("inspect"));
        line.addAll(List.of(words));
        line.addAll(List.of("--http", "127.0.0.1:0", "--interval", "200ms", "--json"));
        StringWriter err = new StringWriter();
        thread = Thread.ofPlatform()
                .start(() -> Main.run(
                        new PrintWriter(Writer.nullWriter()), new PrintWriter(err), line.toArray(String[]::new)));
        Matcher said = Pattern.compile("Open (\\S+) in a browser").matcher("");
        while (!said.reset(err.toString()).find()) {
            assertThat(thread.isAlive()).as(err::toString).isTrue();
            Thread.sleep(20);
        }
        address = said.group(1);
    }

    /** The first answer with this text; the test's timeout ends the wait otherwise. */
    public String await(String path, String wanted) throws Exception {
        while (true) {
            String answer = http.send(
                            HttpRequest.newBuilder(URI.create(address + path)).build(), BodyHandlers.ofString())
                    .body();
            if (answer.contains(wanted)) return answer;
            Thread.sleep(50);
        }
    }

    @Override
    public void close() {
        thread.interrupt();
        http.shutdownNow();
    }
}
