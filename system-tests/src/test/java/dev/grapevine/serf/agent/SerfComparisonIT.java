package dev.grapevine.serf.agent;

import dev.grapevine.serf.rpc.RpcBody;
import dev.grapevine.serf.rpc.RpcRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Measures Serf and our agent with the same cluster size and prints a table. The traffic rows count everything on the
 * loopback interface; for exact numbers, run Maven offline inside {@code unshare -rn} after {@code ip link set lo up}.
 *
 * <pre>
 * scripts/maven -Plong verify -pl system-tests -am -Dit.test=SerfComparisonIT \
 *     -Dfailsafe.failIfNoSpecifiedTests=false -Dserf.agents=20 -Dserf.idle.seconds=30 -Dpoll.millis=5
 * </pre>
 */
@Tag("long")
class SerfComparisonIT {
    private static final int EVENTS = 10;
    private static final int KILLS = 3;
    private static final double NANOS_PER_MILLI = 1e6;

    private record Measurements(
            double startMillis,
            double launchMillis,
            double membershipMillis,
            double joinPackets,
            double eventMillis,
            double killMillis,
            double idleBytes,
            double idlePackets,
            double cpuPercent,
            double residentMib,
            double proportionalMib) {}

    private final int agents = Integer.getInteger("serf.agents", 20);
    private final Duration idle = Duration.ofSeconds(Integer.getInteger("serf.idle.seconds", 30));
    private final Duration settle = Duration.ofSeconds(Integer.getInteger("serf.settle.seconds", 10));

    @Test
    void comparesBothAgents() throws Exception {
        SerfProcess.requireSerf();
        Measurements real = measure(SerfProcess.Kind.REAL);
        Measurements ours = measure(SerfProcess.Kind.OURS);
        System.out.printf(Locale.ROOT, "%n%d agents each, profile lan, %d s idle%n%n", agents, idle.toSeconds());
        System.out.println("| | serf | grapevine |");
        System.out.println("|---|---:|---:|");
        row("start-up to answering RPC, median, ms", real.startMillis(), ours.startMillis());

        row("launch of all with -join to full membership, ms", real.launchMillis(), ours.launchMillis());
        row("join of all that run to full membership, ms", real.membershipMillis(), ours.membershipMillis());
        row("packets per agent in the 15 s of that join", real.joinPackets(), ours.joinPackets());
        row("event to all, median of " + EVENTS + ", ms", real.eventMillis(), ours.eventMillis());
        row("kill -9 seen by all, median of " + KILLS + ", ms", real.killMillis(), ours.killMillis());
        row("idle bytes per agent and second (with IP headers)", real.idleBytes(), ours.idleBytes());
        row("idle packets per agent and second", real.idlePackets(), ours.idlePackets());
        row("idle CPU per agent, % of one core", real.cpuPercent(), ours.cpuPercent());
        row("resident memory per agent, MiB", real.residentMib(), ours.residentMib());
        row("the same with shared pages divided, MiB", real.proportionalMib(), ours.proportionalMib());
    }

    private static void row(String label, double real, double ours) {
        System.out.printf(Locale.ROOT, "| %s | %.1f | %.1f |%n", label, real, ours);
    }

    private Measurements measure(SerfProcess.Kind kind) throws Exception {
        System.err.println("measuring " + kind);
        double launch = launchAll(kind);
        try (LoopbackAgents fixture = new LoopbackAgents()) {
            fixture.fork(".*");
            List<SerfProcess> cluster = new ArrayList<>();
            double[] starts = new double[agents];
            for (int i = 0; i < agents; i++) {
                long begin = System.nanoTime();
                cluster.add(fixture.start(kind, "node" + i));
                starts[i] = (System.nanoTime() - begin) / NANOS_PER_MILLI;
            }
            long[] alone = traffic();
            long joining = System.nanoTime();
            double membership = joinAll(cluster, fixture.ip(1));
            // Wait until the gossip about the joins is over.
            TimeUnit.NANOSECONDS.sleep(TimeUnit.SECONDS.toNanos(15) - (System.nanoTime() - joining));
            long joinPackets = traffic()[1] - alone[1];
            double event = median(events(cluster));
            TimeUnit.SECONDS.sleep(settle.toSeconds());
            long[] before = traffic();
            double cpuBefore = cpuSeconds(cluster);
            long begin = System.nanoTime();
            TimeUnit.SECONDS.sleep(idle.toSeconds());
            double seconds = (System.nanoTime() - begin) / 1e9;
            long[] after = traffic();
            double cpu = cpuSeconds(cluster) - cpuBefore;
            double resident = 0;
            double proportional = 0;
            for (SerfProcess agent : cluster) {
                resident += kib(agent, "status", "VmRSS:") / 1024;
                proportional += kib(agent, "smaps_rollup", "Pss:") / 1024;
            }
            double kill = kills(cluster);
            return new Measurements(
                    median(starts),
                    launch,
                    membership,
                    joinPackets / (double) agents,
                    event,
                    kill,
                    (after[0] - before[0]) / seconds / agents,
                    (after[1] - before[1]) / seconds / agents,
                    100 * cpu / seconds / agents,
                    resident / agents,
                    proportional / agents);
        }
    }

    /** Starts all agents but the seed at once, and returns the time until full membership. */
    private double launchAll(SerfProcess.Kind kind) throws Exception {
        try (LoopbackAgents fixture = new LoopbackAgents()) {
            fixture.fork(".*");
            List<SerfProcess> cluster = new ArrayList<>(List.of(fixture.start(kind, "node0")));
            long begin = System.nanoTime();
            for (int i = 1; i < agents; i++) cluster.add(fixture.launch(kind, "node" + i, "-join=" + fixture.ip(1)));
            for (SerfProcess agent : cluster) agent.awaitAlive(agents);
            return (System.nanoTime() - begin) / NANOS_PER_MILLI;
        }
    }

    private double joinAll(List<SerfProcess> cluster, String seed) throws Exception {
        long begin = System.nanoTime();
        List<RpcClient> clients = new ArrayList<>();
        for (SerfProcess agent : cluster.subList(1, agents)) {
            RpcClient client = agent.client();
            clients.add(client);
            client.send(new RpcRequest.Join(List.of(seed), false));
        }
        for (SerfProcess agent : cluster) agent.awaitAlive(agents);
        double millis = (System.nanoTime() - begin) / NANOS_PER_MILLI;
        clients.forEach(RpcClient::close);
        return millis;
    }

    private double[] events(List<SerfProcess> cluster) throws Exception {
        double[] millis = new double[EVENTS];
        List<RpcClient> streams = new ArrayList<>();
        for (SerfProcess agent : cluster) {
            RpcClient stream = agent.client();
            SerfProcess.subscribe(stream, "user");
            streams.add(stream);
        }
        try (RpcClient sender = cluster.getFirst().client()) {
            for (int i = 0; i < EVENTS; i++) {
                CountDownLatch receipts = new CountDownLatch(agents);
                for (RpcClient stream : streams) {
                    Thread.startVirtualThread(() -> {
                        try {
                            SerfProcess.awaitRecord(stream, body -> body instanceof RpcBody.UserEvent);
                            receipts.countDown();
                        } catch (UserError e) {
                            // the latch times out
                        }
                    });
                }
                long begin = System.nanoTime();
                sender.call(new RpcRequest.Event("e" + i, null, false));
                if (!receipts.await(60, TimeUnit.SECONDS))
                    throw new AssertionError("an event did not reach every agent");
                millis[i] = (System.nanoTime() - begin) / NANOS_PER_MILLI;
            }
        }
        streams.forEach(RpcClient::close);
        return millis;
    }

    /** Returns the median detection time of several crashes; each takes a random six to ten seconds. */
    private static double kills(List<SerfProcess> cluster) throws Exception {
        double[] millis = new double[KILLS];
        for (int i = 0; i < KILLS; i++) {
            millis[i] = kill(cluster.subList(0, cluster.size() - i));
            TimeUnit.SECONDS.sleep(2);
        }
        return median(millis);
    }

    private static double kill(List<SerfProcess> cluster) throws Exception {
        SerfProcess victim = cluster.getLast();
        long begin = System.nanoTime();
        victim.kill();
        for (SerfProcess agent : cluster.subList(0, cluster.size() - 1))
            agent.awaitStatus(victim.name, "failed", Duration.ofSeconds(120));
        return (System.nanoTime() - begin) / NANOS_PER_MILLI;
    }

    /** Returns the bytes and packets counted on the loopback interface. */
    private static long[] traffic() throws IOException {
        for (String line : Files.readAllLines(Path.of("/proc/net/dev"))) {
            String[] words = line.strip().split("\\s+");
            if (words[0].equals("lo:")) return new long[] {Long.parseLong(words[1]), Long.parseLong(words[2])};
        }
        throw new IOException("no loopback");
    }

    private static double cpuSeconds(List<SerfProcess> cluster) throws IOException {
        double ticks = 0;
        for (SerfProcess agent : cluster) {
            String stat = Files.readString(Path.of("/proc", String.valueOf(agent.pid()), "stat"));
            String[] words = stat.substring(stat.lastIndexOf(')') + 2).split(" ");
            ticks += Long.parseLong(words[11]) + Long.parseLong(words[12]);
        }
        return ticks / 100; // USER_HZ
    }

    private static double kib(SerfProcess agent, String file, String field) throws IOException {
        for (String line : Files.readAllLines(Path.of("/proc", String.valueOf(agent.pid()), file)))
            if (line.startsWith(field)) return Double.parseDouble(line.replaceAll("[^0-9]", ""));
        throw new IOException("no " + field + " in " + file);
    }

    private static double median(double[] values) {
        double[] sorted = values.clone();
        Arrays.sort(sorted);
        return sorted[sorted.length / 2];
    }
}
