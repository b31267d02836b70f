package dev.grapevine.system.soak;

import dev.grapevine.testkit.history.Disturbance;
import dev.grapevine.testkit.history.History;
import dev.grapevine.testkit.history.Period;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Record;
import org.xbill.DNS.Section;
import org.xbill.DNS.SimpleResolver;
import org.xbill.DNS.Type;
import tools.jackson.databind.json.JsonMapper;

/** The part of {@link SoakIT} that runs inside the network namespace. Exits with 1 if an invariant was violated. */
public final class SoakRun {
    /** How long after a fault everything must work again, in seconds. */
    static final int RECOVERY = 30;

    /** How long health may go on reporting what has ended: see {@code NodeHealth.Kind}. */
    static final int ALARM = 40;

    private SoakRun() {}

    /** Takes the directory for data, logs and journals, and the class path of the session store. */
    public static void main(String[] args) throws Exception {
        Path directory = Path.of(args[0]);
        Path current = Path.of("..").toAbsolutePath().normalize();
        Path initial = Path.of(System.getProperty("grapevine.upgradeFrom", current.toString()));
        Journal journal = new Journal(directory, "test", System.nanoTime());
        SoakLog log = new SoakLog(journal);
        ResourceUse resources = new ResourceUse(directory);
        int seconds = 60 * Integer.getInteger("grapevine.minutes", 120);
        double loadStoppedAt;
        try (SoakCluster cluster = new SoakCluster(directory, journal, initial, args[1])) {
            Nemesis nemesis = new Nemesis(cluster, journal, log);
            nemesis.startAll();
            double end = journal.now() + seconds;
            CpuTime start = CpuTime.now();
            Thread.sleep(Duration.ofSeconds(RECOVERY / 2));
            logIdleShare(RECOVERY / 2, log);
            checkFromOutside(cluster, log);

            boolean upgraded = initial.equals(current);
            for (int round = 0; journal.now() < end; round++) {
                if (!upgraded && journal.now() > end - seconds / 2.0) {
                    nemesis.rollingUpgrade(current);
                    upgraded = true;
                }
                nemesis.injectNext();
                // Alternates between faults in quick succession and a full recovery.
                Thread.sleep(Duration.ofSeconds(round % 2 == 0 ? 5 : RECOVERY));
                if (round % 2 == 0) continue;
                logIdleShare(ALARM, log);
                checkFromOutside(cluster, log);
                cluster.complaints("m1").ifPresent(report -> log.violation("health has not recovered:\n" + report));
                nemesis.pauseLongLived(() -> resources.sample(cluster));
                Thread.sleep(Duration.ofSeconds(RECOVERY)); // so that the pause excuses nothing of the next fault
            }

            log.print("at the rate %d, the machine was %d %% idle in the whole run"
                    .formatted(SoakSetup.RATE, start.idlePercentSince()));
            cluster.tellMembers(SoakMember.Command.STOP_LOAD);
            loadStoppedAt = journal.now();
            log.print("load stopped");
            Thread.sleep(Duration.ofSeconds((long) (RECOVERY + History.SETTLING + History.EVENTUALLY)));
            cluster.tellMembers(SoakMember.Command.FINISH);
            journal.write(Journal.CLUSTER, new Journal.End());
            checkFromOutside(cluster, log);
        }
        History history = Replay.of(directory);
        judge(history, log);
        resources.addTraffic(history, loadStoppedAt);
        resources.check(log, seconds > 2400); // the retention and maxSeparation are ten minutes
        log.print(log.violations() + " violations");
        System.exit(log.violations() == 0 ? 0 : 1);
    }

    private static void logIdleShare(int seconds, SoakLog log) throws IOException, InterruptedException {
        CpuTime start = CpuTime.now();
        Thread.sleep(Duration.ofSeconds(seconds));
        log.print("the machine was %d %% idle in %d s without faults".formatted(start.idlePercentSince(), seconds));
    }

    private static void judge(History history, SoakLog log) {
        log.print("disturbances: "
                + history.disturbances().stream()
                        .collect(Collectors.groupingBy(Disturbance::toString, TreeMap::new, Collectors.counting())));
        double healthy =
                history.healthyPeriods().stream().mapToDouble(Period::seconds).sum();
        log.print("%d events; %.0f of %.0f s were healthy"
                .formatted(history.events().size(), healthy, history.now()));
        log.print("failed calls, by the fault in or after which they failed: " + FailedCalls.byCause(history));
        log.print(FailedCalls.callsInRollouts(history)
                + " calls of the workloads were made in or after graceful rollouts");
        SoakInvariants.Evaluation evaluation = SoakInvariants.judge(history);
        log.print("invariants that applied: " + evaluation.applied());
        log.print("excuses: " + evaluation.excuses() + "; known faults: " + evaluation.knownFaults());
        evaluation.violations().forEach(log::violation);
        if (!evaluation.unchecked().isEmpty())
            log.violation(
                    evaluation.unchecked() + " had nothing to check: the run was too short, or the host too busy");
    }

    /** In a steady state, all processes run and every agent serves every member's service, by HTTP and by DNS. */
    private static void checkFromOutside(SoakCluster cluster, SoakLog log) throws InterruptedException {
        for (String name : cluster.names()) if (!cluster.isRunning(name)) log.violation(name + " has exited");
        int expected = cluster.members().size();
        for (String agent : cluster.agents()) {
            try {
                int byHttp = instancesByHttp(cluster.address(agent));
                int byDns = instancesByDns(cluster.address(agent));
                if (byHttp != expected || byDns != expected)
                    log.violation("%s serves %d instances by HTTP and %d by DNS instead of %d"
                            .formatted(agent, byHttp, byDns, expected));
            } catch (IOException e) {
                log.violation(agent + ": " + e);
            }
        }
    }

    private static int instancesByHttp(String host) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(
                        URI.create("http://" + host + ":8500/v1/health/service/soak?passing"))
                .header("X-Consul-Token", SoakCluster.TOKEN)
                .timeout(Duration.ofSeconds(10))
                .build();
        try (HttpClient client = HttpClient.newHttpClient()) {
            HttpResponse<String> response = client.send(request, HttpResponse.BodyHandlers.ofString());
            if (response.statusCode() != 200) throw new IOException(response.body());
            return JsonMapper.shared().readTree(response.body()).size();
        }
    }

    private static int instancesByDns(String host) throws IOException {
        Record question = Record.newRecord(Name.fromString("soak.service.grapevine."), Type.A, DClass.IN);
        return new SimpleResolver(new InetSocketAddress(host, 8600))
                .send(Message.newQuery(question))
                .getSection(Section.ANSWER)
                .size();
    }
}
