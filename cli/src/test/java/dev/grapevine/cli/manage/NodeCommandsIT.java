package dev.grapevine.cli.manage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.grapevine.Grapevine;
import dev.grapevine.cli.Main;
import dev.grapevine.inspect.node.MemberChange;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.management.OverviewReport;
import dev.grapevine.membership.Profile;
import dev.grapevine.membership.Status;
import dev.grapevine.runtime.ExtensionHost;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

@Timeout(120)
class NodeCommandsIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(20);
    private static final String KEY = "ab".repeat(32);

    private record Result(int exit, String out, String err) {}

    private static Result run(String... args) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        int exit = Main.run(new PrintWriter(out, true), new PrintWriter(err, true), args);
        return new Result(exit, out.toString(), err.toString());
    }

    private static Grapevine.Builder node(String name) {
        return Grapevine.builder(name).profile(Profile.LOCAL);
    }

    private static void awaitOutput(StringWriter out, String expected) {
        await().atMost(TIMEOUT).untilAsserted(() -> assertThat(out.toString()).contains(expected));
    }

    private static String addr(Grapevine node) {
        return "--addr=" + node.address();
    }

    @Test
    void membersAndWhyReportStatusAndEvidence() {
        try (Grapevine a = node("a").start();
                Grapevine b = node("b")
                        .seeds(a.address().toString())
                        .tags(Map.of("role", "db"))
                        .start()) {
            a.awaitMembers(2, TIMEOUT);
            b.kill();
            a.awaitMembers(members -> members.stream().anyMatch(member -> member.status() == Status.FAILED), TIMEOUT);
            Result text = run("members", addr(a));
            assertThat(text.exit()).describedAs(text.err()).isZero();
            assertThat(text.out()).contains("a at " + a.address() + " knows 2 members: 1 alive, 1 failed", "role=db");
            Result json = run("members", addr(a), "--json");
            JsonNode document = JsonMapper.shared().readTree(json.out());
            assertThat(document.get("members").findValuesAsString("status")).containsExactly("alive", "failed");
            assertThat(run("why", "b", addr(a)).out())
                    .contains("b at " + b.address() + " is failed, according to a", "reported by a");
            Result unknown = run("why", "c", addr(a));
            assertThat(unknown.exit()).isEqualTo(2);
            assertThat(unknown.err().lines()).hasSize(1).allMatch(line -> line.contains("a knows no member 'c'"));
            assertThat(a.members()).hasSize(2); // inspecting does not add a member
        }
    }

    @Test
    void topShowsHowFastCountersGrow() {
        try (Grapevine a = node("a").start()) {
            Result result = run("top", addr(a), "--count=2", "--interval=50ms", "--json");
            assertThat(result.exit()).describedAs(result.err()).isZero();
            assertThat(result.out()).contains("\"members_alive\" : 1");
            assertThat(run("top", addr(a), "--once").out()).contains("per second", "members_alive");
        }
    }

    @Test
    void watchPrintsWhatChanges(@TempDir Path folder) throws Exception {
        try (Grapevine a = node("a").start()) {
            StringWriter out = new StringWriter();
            Path page = folder.resolve("page.html");
            CompletableFuture<Integer> watch = CompletableFuture.supplyAsync(() -> Main.run(
                    new PrintWriter(out),
                    new PrintWriter(out),
                    "watch",
                    addr(a),
                    "--interval=20ms",
                    "--report=" + page));
            awaitOutput(out, "changes follow");
            try (Grapevine b = node("b").seeds(a.address().toString()).start()) {
                awaitOutput(out, "b alive: its address is " + b.address());
            }
            awaitOutput(out, "b left: ");
            a.kill();
            assertThat(watch.get()).isEqualTo(1);
            assertThat(out.toString()).contains("nothing listens at");
            assertThat(page).content().containsSubsequence("Events", ">alive<", ">left<");
        }
    }

    private static OverviewReport overview(Grapevine node) {
        return node.unwrap(ExtensionHost.class).management("test").ask(new ManagementRequest.Overview(""));
    }

    @Test
    void watchSeesARestartBetweenTwoPolls() throws Exception {
        try (Grapevine a = node("a").start()) {
            Grapevine.Builder b = node("b").seeds(a.address().toString());
            Grapevine first = b.start();
            a.awaitMembers(2, TIMEOUT);
            OverviewReport before = overview(a);
            first.kill();
            try (Grapevine second = b.bind(first.address().toString()).start()) {
                long generation = second.member("b").orElseThrow().generation();
                a.awaitMembers(
                        members -> members.stream()
                                .anyMatch(member -> member.name().equals("b") && member.generation() == generation),
                        TIMEOUT);

                assertThat(MemberChange.between(before, overview(a)))
                        .extracting(change -> change.name() + " " + change.status())
                        .containsExactly("b restarted");
            }
        }
    }

    @Test
    void anEncryptedClusterRequiresItsKey(@TempDir Path folder) throws IOException {
        Path right = Files.writeString(folder.resolve("right"), KEY);
        Path wrong = Files.writeString(folder.resolve("wrong"), "cd".repeat(32));
        byte[] key = HexFormat.of().parseHex(KEY);
        try (Grapevine encrypted = node("a").cluster("shop").encryptionKey(key).start();
                Grapevine plaintext = node("b").start()) {
            assertThat(run("members", addr(encrypted), "--cluster=shop", "--key-file=" + right)
                            .out())
                    .contains("a at " + encrypted.address() + " knows 1 member: 1 alive");
            List<Result> rejected = new ArrayList<>();
            rejected.add(run("members", addr(encrypted), "--cluster=shop"));
            rejected.add(run("members", addr(encrypted), "--cluster=shop", "--key-file=" + wrong));
            rejected.add(run("members", addr(encrypted), "--key-file=" + right));
            rejected.add(run("members", addr(plaintext), "--key-file=" + right));
            rejected.add(run("members", addr(plaintext), "--cluster=shop"));
            assertThat(rejected)
                    .allMatch(result -> result.exit() == 1 && result.out().isEmpty());
            assertThat(rejected.stream().map(Result::err))
                    .satisfiesExactly(
                            err -> assertThat(err).contains("requires the cluster's key"),
                            err -> assertThat(err).contains("does not know this key"),
                            err -> assertThat(err).contains("is not in cluster \"default\""),
                            err -> assertThat(err).contains("is not encrypted: unset"),
                            err -> assertThat(err).contains("is not in cluster \"shop\""));
        }
    }

    @Test
    void inspectionCanBeDisabled() {
        try (Grapevine a = node("a").disableInspection().start()) {
            Result result = run("members", addr(a));
            assertThat(result.exit()).isEqualTo(1);
            assertThat(result.err()).contains("inspection is disabled");
        }
    }

    @ParameterizedTest(name = "{0}: {1}")
    @CsvSource({
        "--addr=127.0.0.1:x, not an address like",
        "--addr=:7946, unknown host",
        "--addr=no.such.host.invalid, unknown host",
        "--addr=127.0.0.1:99999, not an address like",
        "--key-file=., cannot read the key file"
    })
    void badInputGetsOneLineAndExitCode2(String option, String reason) {
        Result result = run("members", option);
        assertThat(result.exit()).isEqualTo(2);
        assertThat(result.out()).isEmpty();
        assertThat(result.err().lines()).hasSize(1).allMatch(line -> line.contains(reason));
    }
}
