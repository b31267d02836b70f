package dev.grapevine.system.soak;

import dev.grapevine.Grapevine;
import dev.grapevine.Service;
import dev.grapevine.TlsOptions;
import dev.grapevine.TlsProvider;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.testkit.guarantees.Guarantees;
import dev.grapevine.testkit.history.HistoryWriter;
import dev.grapevine.testkit.history.Instance;
import dev.grapevine.testkit.history.Lifecycle;
import dev.grapevine.testkit.history.Pod;
import dev.grapevine.testkit.history.Workload;
import dev.grapevine.tls.PemTlsProvider;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;

/**
 * One member of the soak test, in its own process. It runs the checker's workloads, a {@link TrafficLoad}, a {@link
 * CacheLoad} and a {@link SessionLoad}, and writes what they record to its {@link Journal}. It prints one line when it is ready, and one for each
 * {@link Command} that it has read and carried out.
 *
 * <p>Arguments: host, member name, address, seeds, the test's directory, the origin of the journals, and the numbers of
 * the process, its host and its disk.
 */
public final class SoakMember {
    static final long HEARTBEAT_MILLIS = 500;

    /** At the default rate, five members make as many steps as a simulated cluster. */
    private static final double STEP_INTERVAL = 10.0 / SoakSetup.RATE;

    private static final double SAMPLE_INTERVAL = 0.5;
    private static final int SYNC_TIMEOUT = 300;

    /** Jobs, locks, the drain, the announcement, and a minute for ring listeners. */
    private static final double LEAVE_TIMEOUT = 25 + 7 + 20 + 4 + 60;

    enum Command {
        STOP_LOAD,
        /** Makes the final reads. */
        FINISH
    }

    private final List<Workload> workloads = Guarantees.create(SoakSetup.SETUP);
    private final RealTime time;
    private final Instance instance;
    private final Grapevine node;
    private final Tasks tasks;
    private final TrafficLoad traffic;
    private volatile boolean isClosing;

    /** Registers all listeners on a node that is starting. */
    private SoakMember(Instance instance, RealTime time) {
        this.instance = instance;
        this.time = time;
        node = instance.node();
        tasks = new Tasks(instance);
        traffic = new TrafficLoad(tasks);
        time.onException = thrown -> {
            thrown.printStackTrace();
            if (!isClosing) tasks.complain(Complaint.Kind.WRONG, thrown.toString());
        };
        node.onMember(change -> {
            if (change.kind() == MembershipEvent.Kind.FAILED)
                tasks.complain(Complaint.Kind.MEMBER_FAILED, change.member().name() + " " + change.evidence());
        });
        forEachWorkload(Workload::start);
    }

    /** Runs until the process is ended. */
    public static void main(String[] args) throws IOException, ReflectiveOperationException {
        String host = args[0];
        String name = args[1];
        Path directory = Path.of(args[4]);
        Journal journal = new Journal(directory, host, Long.parseLong(args[5]));
        int id = Integer.parseInt(args[6]);
        Pod pod = SoakSetup.pod(new Journal.Started(name, Integer.parseInt(args[7]), Integer.parseInt(args[8])));
        HistoryWriter writer = new HistoryWriter(SoakSetup.SETUP, journal::now);
        writer.forwardTo(event -> journal.write(new Journal.Entry(event.at(), id, event.fact())));
        TlsProvider files = new PemTlsProvider(
                directory.resolve("ca.pem"), directory.resolve(host + ".pem"), directory.resolve(host + ".key"));
        RealTime time = new RealTime();
        CompletableFuture<SoakMember> member = new CompletableFuture<>();
        Grapevine.builder(name)
                .bind(args[2])
                .seeds(args[3])
                .tls(TlsOptions.of(files))
                .dataDirectory(directory.resolve(host + ".disk").resolve(name))
                .topicBufferBytes(32 << 20)
                .maxSeparation(SoakSetup.MAX_SEPARATION)
                .tags(Map.of(Guarantees.TAG, Guarantees.TAG, "zone", "z" + pod.host() % 3))
                .start(node -> member.complete(new SoakMember(writer.start(id, pod, node, time), time)));
        member.join().run(host, directory);
    }

    private void run(String host, Path directory) throws IOException, ReflectiveOperationException {
        CacheLoad cache = new CacheLoad(tasks, host, directory);
        SessionLoad sessions = new SessionLoad(tasks, host, directory);
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            tasks.stopLoad();
            cache.stop();
            sessions.stop();
            leave();
        }));
        tasks.every(HEARTBEAT_MILLIS, () -> instance.record(new Journal.Heartbeat(liveMembers())));
        time.every(SAMPLE_INTERVAL, () -> {
            if (!isClosing) forEachWorkload(Workload::sample);
        });
        time.every(STEP_INTERVAL, () -> {
            if (tasks.isLoaded()) forEachWorkload(Workload::step);
        });
        cache.start();
        instance.call(new Lifecycle.InitialSync(SYNC_TIMEOUT), () -> node.initialSync(Duration.ofSeconds(SYNC_TIMEOUT)))
                .join();
        traffic.awaitGroup();
        instance.record(new Lifecycle.Ready(liveMembers().stream()
                .filter(other -> !other.equals(node.name()))
                .toList()));
        node.services().register(Service.named("soak").port(node.port())).join();
        node.aggregate("members").contribute(1).join();
        traffic.start();
        sessions.start();
        tasks.every(10_000, () -> node.aggregate("members").read().join());
        tasks.every(10_000, this::report);
        System.out.println("ready");
        obey();
    }

    private void obey() throws IOException {
        BufferedReader commands = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line; (line = commands.readLine()) != null; ) {
            switch (Command.valueOf(line)) {
                case STOP_LOAD -> tasks.stopLoad();
                case FINISH -> time.await(() -> forEachWorkload(Workload::finish));
            }
            System.out.println("done");
        }
    }

    private void leave() {
        time.await(() -> forEachWorkload(Workload::beforeEnd));
        instance.record(new Lifecycle.Left(instance.call(new Lifecycle.Leave(LEAVE_TIMEOUT), node::leave)
                .join()
                .unconfirmed()));
        isClosing = true;
        node.close();
    }

    private void forEachWorkload(BiConsumer<Workload, Instance> action) {
        for (Workload workload : workloads) action.accept(workload, instance);
    }

    private List<String> liveMembers() {
        return node.members().stream()
                .filter(Member::isLive)
                .map(Member::name)
                .sorted()
                .toList();
    }

    private void report() {
        Map<String, Long> metrics = node.metrics();
        instance.record(new Journal.Sent(metrics.get("udp_bytes_out") + metrics.get("tcp_bytes_out")));
        node.health()
                .reasons()
                .forEach(reason -> tasks.complain(Complaint.Kind.UNHEALTHY, reason.kind() + " " + reason.message()));
    }
}
