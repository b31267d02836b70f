package dev.grapevine.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.grapevine.cli.Main;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Follows docs/tutorial-job.md with the page's own program and arguments, on free ports. */
@Tag("long")
class JobTutorialIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private record Report(String node, String time) {}

    @TempDir
    Path directory;

    private final Map<String, ChildProcess> nodes = new TreeMap<>();

    @AfterEach
    void stop() {
        nodes.values().forEach(ChildProcess::close);
    }

    @Test
    void anotherNodeTakesOverTheJobOfAKilledOneAndTheCliShowsItsRun() throws Exception {
        String page = pageWithFreePorts();
        Path source = Files.writeString(
                directory.resolve("Main.java"),
                find("(?s)```java\n(.*?)```", page).getFirst().group(1));
        Map<String, String> ports = new TreeMap<>();
        find("(?m)^java .* Main (\\w+) (\\d+)$", page).forEach(line -> ports.put(line.group(1), line.group(2)));
        assertThat(ports).hasSize(3);
        for (String name : ports.keySet()) nodes.put(name, start(source, name, ports.get(name)));

        await().atMost(TIMEOUT).until(() -> !reports().isEmpty());
        String killed = reports().getLast().node();
        nodes.get(killed).close();
        await().atMost(TIMEOUT).until(() -> !reports().getLast().node().equals(killed));

        String successor = reports().getLast().node();
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(jobs(ports.get(successor)))
                        .containsPattern("reports +report .* every 5s .* succeeded on (?!" + killed + ")"));
        assertThat(reports()).extracting(Report::time).doesNotHaveDuplicates();
    }

    private static String pageWithFreePorts() throws IOException {
        String page = Files.readString(Path.of("../docs/tutorial-job.md"));
        for (String port : List.of("7201", "7202", "7203")) page = page.replace(port, "<" + port + ">");
        for (String port : List.of("<7201>", "<7202>", "<7203>")) page = page.replace(port, "" + Ports.free());
        return page;
    }

    private static ChildProcess start(Path source, String name, String port) throws IOException {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        return new ChildProcess(
                new ProcessBuilder(java, "-cp", System.getProperty("java.class.path"), source.toString(), name, port));
    }

    /** Returns what all nodes have written, in the order of the schedule. */
    private List<Report> reports() {
        List<Report> reports = new ArrayList<>();
        for (ChildProcess node : nodes.values())
            for (MatchResult line : find("(?m)^(\\w+) writes the report of (\\S+)$", node.output()))
                reports.add(new Report(line.group(1), line.group(2)));
        reports.sort(Comparator.comparing(Report::time));
        return reports;
    }

    private static String jobs(String port) {
        StringWriter output = new StringWriter();
        Main.run(new PrintWriter(output), new PrintWriter(output), "jobs", "--addr", "127.0.0.1:" + port);
        return output.toString();
    }

    private static List<MatchResult> find(String regex, String text) {
        return Pattern.compile(regex).matcher(text).results().toList();
    }
}
