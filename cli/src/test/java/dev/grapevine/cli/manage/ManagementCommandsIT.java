package dev.grapevine.cli.manage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.RingOptions;
import dev.grapevine.Service;
import dev.grapevine.cli.Main;
import dev.grapevine.coordination.Coordination;
import dev.grapevine.coordination.RateLimit;
import dev.grapevine.coordination.Schedule;
import dev.grapevine.management.Paging;
import dev.grapevine.membership.Profile;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import tools.jackson.databind.json.JsonMapper;

@Timeout(120)
class ManagementCommandsIT {
    private final Grapevine application = node("application").start();
    private final Grapevine other =
            node("other").seeds(application.address().toString()).start();
    private final LwwMap<String> config = application.state().lwwMap("config", Codec.STRING);

    private static Grapevine.Builder node(String name) {
        return Grapevine.builder(name).profile(Profile.LOCAL).allowManagementWrites();
    }

    @BeforeEach
    void join() {
        other.initialSync().join();
        application.awaitMembers(2);
        config.putAll(Map.of("mode", "blue", "motd", "two\nlines"))
                .join()
                .replicatedToAll()
                .join();
    }

    @AfterEach
    void stop() {
        application.kill();
        other.kill();
    }

    private int run(StringWriter text, String line) {
        PrintWriter writer = new PrintWriter(text, true);
        return Main.run(writer, writer, (line + " --addr " + other.address()).split(" ", -1));
    }

    private String cli(int exitCode, String line) {
        StringWriter text = new StringWriter();
        assertThat(run(text, line)).as(text::toString).isEqualTo(exitCode);

        return text.toString();
    }

    private static void eventually(Runnable assertion) {
        await().atMost(Duration.ofMinutes(1)).untilAsserted(assertion::run);
    }

    @Test
    void aVerificationFailsWithoutAMember() {
        application.kill();

        assertThat(cli(1, "state verify --timeout 200ms --json"))
                .containsPattern("\"unverified\" : \\[\\s*\"application\"");
    }

    @Test
    void stateIsShownAndRepaired() {
        assertThat(cli(0, "state quota config 1MB"))
                .containsSubsequence("Plan: set the quota", "until it is reset", "Done");
        assertThat(cli(0, "state")).containsPattern("config +lww-map +2 .*1,000,000");
        assertThat(cli(0, "state quota config default")).containsSubsequence("Plan: reset the quota", "Done");
        assertThat(cli(0, "state verify")).contains("Verified: 2 of 2 members", "No difference");
        assertThat(cli(0, "state get config")).contains("blue", "two\\nlines", "application");
        assertThat(cli(0, "state delete config mode --dry-run")).contains("nothing was changed");
        assertThat(cli(1, "state delete config --all")).contains("Refused", "--force");
        assertThat(cli(0, "state delete config mode --json")).contains("\"applied\" : true");
        assertThat(cli(1, "state get config mode")).contains("not found");
        assertThat(config.keys()).containsExactly("motd");
    }

    @Test
    void aLargeCollectionIsPagedAndALargeValueIsComplete() {
        String large = "x".repeat(4 << 20);
        for (int i = 0; i <= Paging.MAX_LIMIT; i++) config.put("k" + (10_000 + i), "v");
        config.put("large", large).join().replicatedToAll().join();

        assertThat(cli(0, "state get config --limit 2 --start k10005")).contains("k10006", "--start 'k10007'");
        assertThat(JsonMapper.shared()
                        .readTree(cli(0, "state get config --prefix k --limit 0 --json"))
                        .get("entries"))
                .hasSize(Paging.MAX_LIMIT + 1);
        assertThat(JsonMapper.shared()
                        .readTree(cli(0, "state get config large --json"))
                        .findValue("value")
                        .asString())
                .hasSameSizeAs(large);
    }

    @Test
    void watchPrintsWritesAndDeletes() {
        StringWriter text = new StringWriter();
        CompletableFuture<Integer> watch =
                CompletableFuture.supplyAsync(() -> run(text, "state watch config --interval 20ms"));
        eventually(() -> assertThat(text.toString()).contains("changes follow"));
        config.put("mode", "green");
        config.remove("motd");
        eventually(() -> assertThat(text.toString()).contains("mode = green", "motd is gone"));
        other.kill();
        assertThat(watch.join()).isEqualTo(1);
    }

    @Test
    void jobsLocksAndLimitsAreShownThroughAMemberOutsideTheirGroup() {
        Coordination group = Coordination.open(application, "shop", RingOptions.exclusive(1));
        group.jobs().schedule("invoices", Schedule.cron("0 2 29 2 *", ZoneOffset.UTC), run -> {});
        long token = group.lock("order-7").acquire(Duration.ofMinutes(1)).join().fencingToken();
        group.lock("order-7").acquire(Duration.ofMinutes(1));
        for (int i = 0; i < 3; i++)
            group.rateLimiter("logins", RateLimit.of(2, Duration.ofHours(1)))
                    .tryAcquire("ann")
                    .join();

        assertThat(cli(0, "locks")).containsPattern("order-7 +application .* " + token + " +1");
        assertThat(cli(0, "limits logins")).containsPattern("2 per 1h, fails open +2 +1 +0");
        assertThat(cli(0, "jobs")).containsPattern("shop +invoices +not run yet .* none .*-02-29T02:00:00Z");
        assertThat(cli(0, "jobs pause invoices")).contains("pause job invoices of group shop", "Done");
        cli(0, "jobs trigger invoices");
        eventually(() -> assertThat(cli(0, "jobs invoices"))
                .contains("invoices: Its runs are skipped", "(triggered)", "succeeded on application"));
        cli(0, "jobs resume invoices --group shop");
        assertThat(cli(0, "jobs --json")).contains("\"paused\" : false");
        assertThat(cli(2, "jobs trigger invoice")).contains("'grapevine jobs' lists them");
    }

    @Test
    void topicsAndServicesShowWhatIsStuck() {
        CompletableFuture<Void> released = new CompletableFuture<>();
        application.onMessage("orders", Codec.STRING, message -> released.join());
        for (int i = 0; i < 3; i++) other.topic("orders", Codec.STRING).publish("order");
        application
                .services()
                .register(Service.named("web")
                        .port(80)
                        .with(new Service.Check("db", "Database", Service.Health.CRITICAL, "refused")));

        eventually(() -> assertThat(cli(0, "topics")).containsPattern("orders +application +1 +2 "));
        eventually(() -> assertThat(cli(0, "services")).contains("critical", "Database: refused"));
        released.complete(null);
        eventually(() -> assertThat(cli(0, "topics orders")).containsPattern("orders +application +1 +0 "));
    }

    @Test
    void healthAndRingsLeadToForceLeave() {
        eventually(() -> assertThat(cli(0, "health --all")).contains("Healthy: 2 of 2"));
        for (Grapevine node : List.of(application, other)) {
            node.ring("shards");
            node.ring("jobs", RingOptions.exclusive(5));
        }
        eventually(() -> assertThat(cli(0, "rings shards --key a")).contains("is running", "Key a is owned by"));
        application.kill();

        eventually(() -> assertThat(cli(1, "rings jobs")).contains("is stopped", "grapevine force-leave application"));
        assertThat(cli(1, "health --all"))
                .contains(" since ", "Try: grapevine ", "has failed")
                .containsPattern("grapevine why \\S+ --addr ");
        assertThat(cli(1, "force-leave application")).contains("two owners", "--force");
        assertThat(cli(0, "force-leave application --force"))
                .contains("Still to do: ring jobs stays stopped until you start 2 more nodes");
        assertThat(cli(0, "why application")).contains("is left");
    }

    @Test
    void badInputGetsOneLineAndExitCode2() {
        for (String line : List.of(
                "rings none",
                "force-leave nobody",
                "state get none",
                "state get config --type list",
                "state get config a --prefix b",
                "state delete config",
                "state quota config 0",
                "state quota config much",
                "state --limit -1",
                "state --addr 10.0.0.5 delete config mode"))
            assertThat(cli(2, line).lines()).hasSize(1);
    }
}
