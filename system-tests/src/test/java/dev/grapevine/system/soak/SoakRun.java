package dev.grapevine.system.soak;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.awaitility.core.ConditionTimeoutException;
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
    private SoakRun() {}

    /** Takes one argument: the directory for data, logs and histories. */
    public static void main(String[] args) throws Exception {
        Path directory = Path.of(args[0]);
        Path current = Path.of("..").toAbsolutePath().normalize();
        Path initial = Path.of(System.getProperty("grapevine.upgradeFrom", current.toString()));
        History history = new History();
        try (SoakCluster cluster = new SoakCluster(directory, Integer.getInteger("grapevine.members", 5), initial)) {
            if (!cluster.canSkewClocks()) history.log("libfaketime is not installed: no clock faults");
            ResourceUse resources = new ResourceUse(directory);
            Nemesis nemesis = new Nemesis(cluster, history, Long.getLong("grapevine.seed", 1));
            nemesis.startAll();
            double start = History.now();
            double end = start + 60 * Integer.getInteger("grapevine.minutes", 120);
            Thread.sleep(Duration.ofSeconds(History.RECOVERY));
            checkFromOutside(cluster, history);

            boolean upgraded = initial.equals(current);
            for (int round = 0; History.now() < end; round++) {
                if (!upgraded && History.now() > (start + end) / 2) {
                    nemesis.rollingUpgrade(current);
                    upgraded = true;
                }
                nemesis.injectNext();
                // Alternates between faults in quick succession and a full recovery.
                Thread.sleep(Duration.ofSeconds(round % 2 == 0 ? 5 : History.RECOVERY + History.ALARM));
                if (round % 2 == 0) continue;
                checkFromOutside(cluster, history);
                cluster.complaints("m1").ifPresent(report -> history.violation("health has not recovered:\n" + report));
                resources.sample(cluster);
            }

            Files.createFile(directory.resolve(Journal.STOP_WRITES));
            double stop = History.now();
            history.log("writes stopped");
            try {
                await("all replicas converge")
                        .pollDelay(Duration.ofSeconds(11)) // members record their state every ten seconds
                        .pollInterval(Duration.ofSeconds(1))
                        .atMost(Duration.ofSeconds(History.LOSS_TIMEOUT))
                        .until(() -> History.finalStates(cluster), states -> states.size() == 1);
            } catch (ConditionTimeoutException e) {
                history.violation(e.getMessage());
            }
            if (history.isSteady(History.now())) checkFromOutside(cluster, history);
            history.check(cluster, resources, start, stop);
        }
        history.log(history.violations() + " violations");
        System.exit(history.violations() == 0 ? 0 : 1);
    }

    /** In a steady state, all processes run and every agent serves every member's service, by HTTP and by DNS. */
    private static void checkFromOutside(SoakCluster cluster, History history) throws InterruptedException {
        for (String name : cluster.names()) if (!cluster.isRunning(name)) history.violation(name + " has exited");
        int expected = cluster.members().size();
        for (String agent : cluster.agents()) {
            try {
                int byHttp = instancesByHttp(cluster.address(agent));
                int byDns = instancesByDns(cluster.address(agent));
                if (byHttp != expected || byDns != expected)
                    history.violation("%s serves %d instances by HTTP and %d by DNS instead of %d"
                            .formatted(agent, byHttp, byDns, expected));
            } catch (IOException e) {
                history.violation(agent + ": " + e);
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
