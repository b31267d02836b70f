package dev.grapevine.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.grapevine.compatibility.Releases;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Rolls a cluster of processes under load to the {@link NextRelease} and back, on the same data directories.
 * The first of them is the frozen sample of the latest release.
 */
@Tag("long")
class UpgradeIT {
    static final int MEMBERS = 3;
    private static final int WRITES_PER_STEP = 200;
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    @TempDir
    Path directory;

    private final List<String> addresses =
            Stream.generate(() -> "127.0.0.1:" + Ports.free()).limit(MEMBERS).toList();
    private final ChildProcess[] running = new ChildProcess[MEMBERS];
    private final List<ChildProcess> all = new ArrayList<>();

    @AfterEach
    void killAll() {
        all.forEach(ChildProcess::close);
    }

    @Test
    void aRollingUpgradeAndARollbackLoseNothing() throws Exception {
        NextRelease.build(directory.resolve("next"));
        Releases.copyLatestData(directory.resolve("m0"));
        for (int i = 0; i < MEMBERS; i++) start(i, false);
        awaitProgress();

        for (int i = 0; i < MEMBERS; i++) {
            leave(i);
            restart(i, true);
            expect(i, "lacks", NextRelease.DISK_FIELDS);
            if (i < MEMBERS - 1) expect(i, "lacks", NextRelease.WIRE_FIELDS);
        }
        leave(0);
        restart(0, true);
        for (List<String> added : List.of(
                NextRelease.WIRE_FIELDS,
                NextRelease.MESSAGES,
                NextRelease.DISK_FIELDS,
                List.of(NextRelease.DISK_RECORD))) expect(0, "found", added);

        running[0].close(); // a rollback often begins with a crash
        restart(0, false);
        for (int i = 1; i < MEMBERS; i++) {
            leave(i);
            restart(i, false);
        }
        leave(0);
        restart(0, true);
        assertThat(lines(running[0], "found")).as("stale since the rollback").doesNotContain(NextRelease.DISK_RECORD);

        Files.createFile(directory.resolve("stop-writes"));
        await().atMost(TIMEOUT).pollInterval(Duration.ofSeconds(1)).untilAsserted(this::checkState);
        for (int i = 0; i < MEMBERS; i++) leave(i);
        assertThat(ofAll("sample")).hasSameSizeAs(all).containsOnly("[value, nothing, [kept], 3, [from a, from b]]");
        checkLocks();
        all.forEach(UpgradeIT::checkTopic);
        System.out.printf(
                "| %d processes | %d writes | %d deliveries |%n",
                all.size(), ofAll("wrote").size(), ofAll("received").size());
    }

    private void start(int member, boolean isNext) throws IOException {
        List<String> command = new ArrayList<>(MemberJvm.command(512));
        if (isNext) command.add(directory.resolve("next") + File.pathSeparator + command.removeLast());
        command.addAll(List.of(
                UpgradeMain.class.getName(),
                directory.resolve("m" + member).toString(),
                addresses.get(member),
                String.join(",", addresses)));
        running[member] = new ChildProcess(new ProcessBuilder(command));
        all.add(running[member]);
    }

    private void leave(int member) throws Exception {
        Files.createFile(directory.resolve("m" + member + ".leave"));
        assertThat(running[member].awaitExit(TIMEOUT)).as(log(running[member])).isZero();
        assertThat(lines(running[member], "metrics"))
                .singleElement()
                .asString()
                .contains("bad_value=0")
                .doesNotContainPattern("(truncated|too_large|bad_utf8|unknown_version)=[1-9]");
    }

    private void restart(int member, boolean isNext) throws IOException {
        ChildProcess before = running[member];
        start(member, isNext);
        String recovered = running[member].awaitOutput("^recovered (.*)\n").group(1);
        assertThat(without(lines(before, "wrote"), recovered))
                .as("lost from the disk")
                .isEmpty();
        awaitProgress();
    }

    private void expect(int member, String verb, List<String> additions) {
        for (String addition : additions) running[member].awaitOutput("^" + verb + " " + addition + "$");
    }

    /** Waits until each member has written more, and all have heard so on the topic. */
    private void awaitProgress() {
        List<String> ids = Stream.of(running)
                .map(process ->
                        process.handle().pid() + "-" + (lines(process, "wrote").size() + WRITES_PER_STEP))
                .toList();
        for (ChildProcess process : running)
            await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(500)).untilAsserted(() -> {
                Map<String, List<Integer>> received = received(process);
                assertThat(ids)
                        .as(() -> log(process))
                        .allMatch(id -> received.getOrDefault(id.split("-")[0], List.of(0))
                                        .getLast()
                                >= Integer.parseInt(id.split("-")[1]));
            });
    }

    private void checkState() {
        Set<String> states = new HashSet<>();
        for (ChildProcess process : running) {
            assertThat(lines(process, "state")).isNotEmpty();
            states.add(lines(process, "state").getLast());
        }
        assertThat(states.size()).as("different states").isOne();
        String state = states.iterator().next();
        List<String> written = ofAll("wrote");
        assertThat(without(written, state)).as("lost writes").isEmpty();
        // The crash may have come between a write and its line.
        assertThat(Integer.parseInt(state.split(" ", 2)[0]))
                .as("counter")
                .isBetween(written.size(), written.size() + 1);
    }

    private void checkLocks() {
        record Hold(String lock, long from, long to, long token) {}
        List<Hold> holds = ofAll("held").stream()
                .map(line -> line.split(" "))
                .map(words -> new Hold(
                        words[0], Long.parseLong(words[1]), Long.parseLong(words[2]), Long.parseLong(words[3])))
                .sorted(Comparator.comparingLong(Hold::from))
                .toList();
        Map<String, Hold> latest = new HashMap<>();
        assertThat(holds).isNotEmpty();
        for (Hold hold : holds) {
            Hold before = latest.put(hold.lock(), hold);
            assertThat(before == null || before.to() < hold.from() && before.token() < hold.token())
                    .as("%s follows %s", hold, before)
                    .isTrue();
        }
    }

    private static void checkTopic(ChildProcess process) {
        received(process).forEach((publisher, rounds) -> {
            for (int i = 0; i < rounds.size(); i++)
                assertThat(rounds.get(i))
                        .as(() -> "message of " + publisher + " in:\n" + log(process))
                        .isEqualTo(i + 1);
        });
    }

    private static Map<String, List<Integer>> received(ChildProcess process) {
        return lines(process, "received").stream()
                .map(id -> id.split("-"))
                .collect(Collectors.groupingBy(
                        id -> id[0], Collectors.mapping(id -> Integer.parseInt(id[1]), Collectors.toList())));
    }

    private static List<String> without(List<String> ids, String words) {
        Set<String> present = new HashSet<>(List.of(words.split(" ")));
        return ids.stream().filter(id -> !present.contains(id)).toList();
    }

    private List<String> ofAll(String verb) {
        return all.stream().flatMap(process -> lines(process, verb).stream()).toList();
    }

    private static List<String> lines(ChildProcess process, String verb) {
        return process.output()
                .lines()
                .filter(line -> line.startsWith(verb + " "))
                .map(line -> line.substring(verb.length() + 1))
                .toList();
    }

    private static String log(ChildProcess process) {
        return process.output().replaceAll("(?m)^(wrote|held|received|recovered|state) .*\n", "");
    }
}
