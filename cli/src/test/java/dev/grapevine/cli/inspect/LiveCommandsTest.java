package dev.grapevine.cli.inspect;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.cli.Main;
import dev.grapevine.membership.MembershipSettings.Profile;
import dev.grapevine.membership.Status;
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
class LiveCommandsTest {
    private static final Duration SOON = Duration.ofSeconds(20);
    private static final String KEY = "ab".repeat(32);

    private record Ran(int exit, String out, String err) {}

    private static Ran run(String... args) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        int exit = Main.run(new PrintWriter(out, true), new PrintWriter(err, true), args);
        return new Ran(exit, out.toString(), err.toString());
    }

    private static Grapevine.Builder node(String name) {
        return Grapevine.builder(name).profile(Profile.LOCAL);
    }

    private static String at(Grapevine node) {
        return "--addr=" + node.address();
    }

    @Test
    void aRunningNodeSaysWhoIsThereAndWhy() {
        try (Grapevine a = node("a").start();
                Grapevine b = node("b")
                        .seeds(a.address().toString())
                        .tags(Map.of("role", "db"))
                        .start()) {
            a.awaitMembers(2, SOON);
            b.kill();
            a.awaitMembers(members -> members.stream().anyMatch(each -> each.status() == Status.FAILED), SOON);
            Ran text = run("members", at(a));
            assertThat(text.exit()).describedAs(text.err()).isZero();
            assertThat(text.out()).contains("a at " + a.address() + " knows 2 members: 1 alive, 1 failed", "role=db");
            Ran json = run("members", at(a), "--json");
            JsonNode document = JsonMapper.shared().readTree(json.out());
            assertThat(document.get("members").findValuesAsString("status")).containsExactly("alive", "failed");
            assertThat(run("why", "b", at(a)).out())
                    .contains("b at " + b.address() + " is failed, says a", "accused by a");
            Ran unknown = run("why", "c", at(a));
            assertThat(unknown.exit()).isEqualTo(2);
            assertThat(unknown.err().lines()).hasSize(1).allMatch(line -> line.contains("a knows no member 'c'"));
            assertThat(a.members()).hasSize(2); // asking makes no member
        }
    }

    @Test
    void topShowsHowFastCountersGrow() {
        try (Grapevine a = node("a").start()) {
            Ran ran = run("top", at(a), "--count=2", "--interval=50ms", "--json");
            assertThat(ran.exit()).describedAs(ran.err()).isZero();
            assertThat(ran.out()).contains("\"members_alive\" : 1");
            assertThat(run("top", at(a), "--once").out()).contains("per second", "members_alive");
        }
    }

    @Test
    void watchPrintsWhatChanges(@TempDir Path folder) throws Exception {
        try (Grapevine a = node("a").start()) {
            StringWriter out = new StringWriter();
            Path page = folder.resolve("page.html");
            CompletableFuture<Integer> watch = CompletableFuture.supplyAsync(() -> Main.run(
                    new PrintWriter(out), new PrintWriter(out), "watch", at(a), "--interval=20ms", "--report=" + page));
            while (!out.toString().contains("changes follow")) Thread.onSpinWait();
            try (Grapevine b = node("b").seeds(a.address().toString()).start()) {
                while (!out.toString().contains("b alive: its address is " + b.address())) Thread.onSpinWait();
            }
            while (!out.toString().contains("b left: ")) Thread.onSpinWait();
            a.kill();
            assertThat(watch.get()).isEqualTo(1);
            assertThat(out.toString()).contains("nothing listens at");
            assertThat(page).content().containsSubsequence("What happened", ">alive<", ">left<");
        }
    }

    @Test
    void aSealedClusterAnswersOnlyToItsKey(@TempDir Path folder) throws IOException {
        Path right = Files.writeString(folder.resolve("right"), KEY);
        Path wrong = Files.writeString(folder.resolve("wrong"), "cd".repeat(32));
        byte[] key = HexFormat.of().parseHex(KEY);
        try (Grapevine sealed = node("a").cluster("shop").encryptionKey(key).start();
                Grapevine clear = node("b").start()) {
            assertThat(run("members", at(sealed), "--cluster=shop", "--key-file=" + right)
                            .out())
                    .contains("a at " + sealed.address() + " knows 1 member: 1 alive");
            List<Ran> refused = new ArrayList<>();
            refused.add(run("members", at(sealed), "--cluster=shop"));
            refused.add(run("members", at(sealed), "--cluster=shop", "--key-file=" + wrong));
            refused.add(run("members", at(sealed), "--key-file=" + right));
            refused.add(run("members", at(clear), "--key-file=" + right));
            refused.add(run("members", at(clear), "--cluster=shop"));
            assertThat(refused).allMatch(ran -> ran.exit() == 1 && ran.out().isEmpty());
            assertThat(refused.stream().map(Ran::err))
                    .satisfiesExactly(
                            err -> assertThat(err).contains("wants the cluster's key"),
                            err -> assertThat(err).contains("does not know this key"),
                            err -> assertThat(err).contains("another cluster than \"default\""),
                            err -> assertThat(err).contains("has no key: unset"),
                            err -> assertThat(err).contains("is its cluster called \"shop\"?"));
        }
    }

    @Test
    void theOwnerOfANodeMayRefuse() {
        try (Grapevine a = node("a").disableInspection().start()) {
            Ran ran = run("members", at(a));
            assertThat(ran.exit()).isEqualTo(1);
            assertThat(ran.err()).contains("owner refuses");
        }
    }

    @ParameterizedTest(name = "{0}: {1}")
    @CsvSource({
        "--addr=127.0.0.1:x, no address like",
        "--addr=:7946, unknown host",
        "--addr=no.such.host.invalid, unknown host",
        "--addr=127.0.0.1:99999, no address like",
        "--key-file=., cannot read the key file"
    })
    void badInputGetsOneLineAndExitCode2(String option, String reason) {
        Ran ran = run("members", option);
        assertThat(ran.exit()).isEqualTo(2);
        assertThat(ran.out()).isEmpty();
        assertThat(ran.err().lines()).hasSize(1).allMatch(line -> line.contains(reason));
    }
}
