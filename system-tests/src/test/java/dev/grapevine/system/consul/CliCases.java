package dev.grapevine.system.consul;

import static org.awaitility.Awaitility.await;

import dev.grapevine.system.Prerequisites;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** The real {@code consul} command as a client: its exit codes, and its output where that names no ids or addresses. */
final class CliCases {
    private final Side side;
    private final String program;

    private CliCases(Side side) throws IOException, InterruptedException {
        this.side = side;
        this.program = Prerequisites.condaProgram("consul");
    }

    static void run(Side side) throws Exception {
        CliCases cases = new CliCases(side);
        cases.watches();
        cases.monitor();
        cases.commands();
    }

    private void commands() throws Exception {
        Files.writeString(side.directory.resolve("service.json"), """
                {"service": {"name": "filed", "port": 81, "check": {"http": "http://127.0.0.1:1/", "interval": "10s"}}}""");
        Files.writeString(
                side.directory.resolve("kv.json"), "[{\"key\": \"imported\", \"flags\": 0, \"value\": \"eA==\"}]");
        for (String line : """
                members; members -detailed; info; catalog datacenters; catalog nodes; catalog services -node n1 -tags
                services register -name=cli -port=80 -tag=a; services register service.json; services deregister -id=cli
                kv put c/d e; kv get c/d; kv get -recurse c; kv get -keys; kv export c; kv import @kv.json; kv delete -recurse c
                kv put -cas -modify-index=1 a/b v; maint -enable -service=web-1 -reason=why; maint; maint -disable -service=web-1
                maint -enable; maint -disable; event -name=deploy x; lock l/x true; operator raft list-peers; keyring -list
                snapshot save snap; reload; leave""".split("; |\n", -1)) {
            Path output = side.directory.resolve("output");
            Process process = start(Side.words(line), output);
            try {
                Object exit =
                        process.waitFor(Side.PATIENCE.toSeconds(), TimeUnit.SECONDS) ? process.exitValue() : "none";
                boolean exact = line.matches("(kv|maint)\\b.*") && !line.contains("-cas");
                side.observe(
                        "consul " + line,
                        "exit " + exit
                                + (exact
                                        ? ": "
                                                + Files.readString(output)
                                                        .strip()
                                                        .replaceAll("\\s+", " ")
                                        : ""));
            } finally {
                process.destroyForcibly();
            }
        }
    }

    private void monitor() throws IOException {
        Path output = side.directory.resolve("monitor");
        Process process = start(List.of("monitor", "-log-level=debug"), output);
        try {
            await().atMost(Side.PATIENCE)
                    .until(() -> side.get("agent/checks").status() == 200 && Files.size(output) > 0);
            side.observe("consul monitor is rejected", Files.readString(output).startsWith("Error"));
        } finally {
            process.destroyForcibly();
        }
    }

    private void watches() throws Exception {
        side.observe("watch key", sizes(watch("-type=key -key=a/b", List.of(() -> side.put("kv/a/b", "y")))));
        side.observe(
                "watch keyprefix, after a key elsewhere and one inside",
                sizes(watch("-type=keyprefix -prefix=a/", List.of(() -> {
                    side.put("kv/zzz", "1");
                    return side.put("kv/a/c", "1");
                }))));
        side.observe(
                "watch service",
                sizes(watch(
                        "-type=service -service=web -passingonly=true",
                        List.of(() -> side.put("agent/check/pass/service:web-3", "")))));
        side.observe(
                "watch checks",
                sizes(watch(
                        "-type=checks -service=web", List.of(() -> side.put("agent/check/fail/service:web-3", "")))));
        side.observe("watch nodes", sizes(watch("-type=nodes", List.of())));
        List<Callable<?>> events = Stream.of("v1", "v2", "v3")
                .<Callable<?>>map(payload -> () -> side.put("event/fire/roll", payload))
                .toList();
        side.observe(
                "watch event",
                watch("-type=event -name=roll", events).stream()
                        .map(run -> Side.each(run, "Payload"))
                        .toList());
    }

    /** Returns the input of each run of the handler: the first, and one for each change. */
    private List<JsonNode> watch(String options, List<Callable<?>> changes) throws Exception {
        Path handled = Files.createTempFile(side.directory, "handled", "");
        List<String> arguments = new ArrayList<>(Side.words("watch " + options));
        arguments.add("cat >>" + handled.getFileName());
        Process process = start(arguments, side.directory.resolve("output"));
        try {
            for (int i = 0; i <= changes.size(); i++) {
                int runs = i + 1;
                await().atMost(Side.PATIENCE)
                        .until(() -> Files.readString(handled)
                                        .chars()
                                        .filter(c -> c == '\n')
                                        .count()
                                >= runs);
                if (i < changes.size()) changes.get(i).call();
            }
        } finally {
            process.destroyForcibly().onExit().join();
        }
        return Files.readAllLines(handled).stream()
                .map(new JsonMapper()::readTree)
                .toList();
    }

    private static List<Integer> sizes(List<JsonNode> runs) {
        return runs.stream().map(run -> run.isArray() ? run.size() : 1).toList();
    }

    private Process start(List<String> arguments, Path output) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(
                        Stream.concat(Stream.of(program), arguments.stream()).toList())
                .directory(side.directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile());
        builder.environment().put("CONSUL_HTTP_ADDR", "127.0.0.1:" + side.httpPort);
        return builder.start();
    }
}
