package dev.grapevine.system.soak;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.Ring;
import dev.grapevine.RingOptions;
import dev.grapevine.RpcException;
import dev.grapevine.Service;
import dev.grapevine.Topic;
import dev.grapevine.TopicOptions;
import dev.grapevine.core.Guarantee;
import dev.grapevine.examples.Scheduler;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent.Kind;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/**
 * One member of the soak test, in its own process. It uses every feature of the library and appends what it does and
 * observes to a history file. Each line starts with {@link System#nanoTime}, which is the same clock for all processes
 * on a Linux host. It prints one line when it is ready.
 *
 * <p>Arguments: name, address, seeds, data directory, history file, cluster size.
 */
public final class SoakMember {
    static final int JOBS = 10;
    static final List<String> LEASED_KEYS = List.of("a", "b", "c", "d", "e");

    private final String name;
    private final String processId;
    private final Path lines;
    private final Grapevine node;
    private final Scheduler scheduler;
    private final int clusterSize;
    private final ScheduledExecutorService timer = Executors.newScheduledThreadPool(3);
    private int published;
    private int requests;
    private volatile boolean stopping;

    private SoakMember(String name, String address, String seeds, Path directory, Path lines, int clusterSize) {
        this.name = name;
        this.processId = name + "/" + ProcessHandle.current().pid();
        this.lines = lines;
        write("started " + processId);
        this.node = Grapevine.builder(name)
                .bind(address)
                .seeds(seeds)
                .encryptionKey(System.getenv("GRAPEVINE_KEY"))
                .dataDirectory(directory)
                .tags(Map.of("role", "soak"))
                .start(this::listen);
        this.clusterSize = clusterSize;
        this.scheduler = new Scheduler(node, clusterSize);
    }

    /** Runs until the process ends. */
    public static void main(String[] args) throws Exception {
        new SoakMember(args[0], args[1], args[2], Path.of(args[3]), Path.of(args[4]), Integer.parseInt(args[5])).run();
    }

    private static Topic<String> topic(Grapevine from) {
        return from.topic(
                "events",
                Codec.STRING,
                TopicOptions.DEFAULT.withGuarantee(Guarantee.FIFO).withRetention(Duration.ofMinutes(10)));
    }

    private void listen(Grapevine starting) {
        topic(starting).onMessage(message -> write("received " + message.value()));
        topic(starting).onLost(loss -> write("lost " + loss));
        starting.rpc()
                .method("echo", Codec.STRING, Codec.STRING)
                .onRequest(request -> request.respond(request.value()));
        starting.query("load", Codec.STRING, Codec.STRING).onRequest(request -> request.respond(name));
        starting.onMember(change -> {
            if (change.kind() == Kind.FAILED) write("failure " + change.member().name() + " " + change.evidence());
        });
    }

    private void run() throws Exception {
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            stopping = true;
            timer.shutdownNow();
            node.close();
            write("closed");
        }));
        node.initialSync(Duration.ofMinutes(5)).join();
        node.services().register(Service.named("soak").port(node.port())).join();
        for (int i = 0; i < JOBS; i++) {
            String job = "job-" + i;
            scheduler.every(Duration.ofSeconds(20), job, run -> write("job " + job + " " + run.due()));
        }
        write("ready " + processId);
        System.out.println("ready");
        every(1, () -> {
            if (!writesStopped()) scheduler.tick(Instant.now());
        });
        every(10, this::publishAndWrite);
        every(10, this::sendRequests);
        every(10, this::report);
        Ring leases = node.ring("scheduler", RingOptions.exclusive(clusterSize)); // the scheduler's
        Executors.newSingleThreadScheduledExecutor()
                .scheduleWithFixedDelay(() -> sampleLeases(leases), 0, 200, TimeUnit.MILLISECONDS);
        Thread.sleep(Long.MAX_VALUE);
    }

    private void every(int seconds, Runnable task) {
        long first = ThreadLocalRandom.current().nextLong(1_000L * seconds);
        timer.scheduleWithFixedDelay(
                () -> {
                    try {
                        task.run();
                    } catch (RuntimeException e) {
                        if (!stopping) write("failed " + e);
                    }
                },
                first,
                1_000L * seconds,
                TimeUnit.MILLISECONDS);
    }

    /** Writes stop before the end of the test, so that the replicas can converge. */
    private boolean writesStopped() {
        return Files.exists(lines.resolveSibling("stop-writes"));
    }

    /** Publishes a message and writes to the replicated state. */
    private void publishAndWrite() {
        if (writesStopped()) return;
        String text = processId + " " + ++published;
        write("publishing " + text);
        topic(node).publish(text).join();
        write("adding " + text);
        var members = node.state().set("members", Codec.STRING);
        CompletableFuture.allOf(
                        node.state().counter("published").add(1),
                        node.state().lwwMap("published", Codec.STRING).put(name, text),
                        node.state()
                                .lwwMap("mode", Codec.STRING)
                                .put("k" + ThreadLocalRandom.current().nextInt(50), text),
                        published % 2 == 1 ? members.add(processId) : members.remove(processId),
                        node.state().nodeState(Codec.STRING).put("number", text))
                .join();
        node.state().flush().join();
        write("added " + text);
    }

    /** Goes on during a graceful leave, which is when keys change owners. */
    private void sampleLeases(Ring ring) {
        for (String key : LEASED_KEYS) {
            long before = System.nanoTime();
            ring.fencingToken(key)
                    .ifPresent(token -> write("lease " + processId + " " + key + " " + token + " " + before));
        }
    }

    /** Sends a request to one member, and occasionally a query to all. */
    private void sendRequests() {
        List<String> others = node.members().stream()
                .filter(member -> member.isLive() && member.name().startsWith("m"))
                .map(Member::name)
                .filter(other -> !other.equals(name))
                .toList();
        if (others.isEmpty()) return;
        String other = others.get(ThreadLocalRandom.current().nextInt(others.size()));
        String payload = processId + " " + ++requests;
        try {
            boolean isCorrect = node.rpc()
                    .method("echo", Codec.STRING, Codec.STRING)
                    .request(other, payload)
                    .join()
                    .value()
                    .equals(payload);
            write(isCorrect ? "response " + other : "wrong-response " + other);
        } catch (CompletionException e) {
            if (!(e.getCause() instanceof RpcException error)) throw e;
            write("no-response " + other + " " + error.reason());
        }
        if (requests % 6 != 0) return;
        var result = node.query("load", Codec.STRING, Codec.STRING)
                .tag("role", "soak")
                .send("")
                .join();
        write("query " + result.targets() + " " + result.responses().size());
    }

    /** Records this node's resource use and the state of its replica. */
    private void report() {
        System.gc();
        Map<String, Long> cost = new TreeMap<>(node.metrics());
        cost.keySet().removeIf(key -> !key.contains("bytes") || key.endsWith("_in"));
        cost.put(
                "heap", ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed());
        cost.put(
                "cpu",
                ProcessHandle.current().info().totalCpuDuration().orElseThrow().toMillis());
        write("cost " + cost);
        Map<String, String> latest = new TreeMap<>();
        for (String key : node.state().lwwMap("published", Codec.STRING).keys())
            latest.put(
                    key, node.state().lwwMap("published", Codec.STRING).get(key).orElse(""));
        write("state digest=" + Long.toHexString(node.state().status().digest()) + " members=" + node.liveMembers()
                + " counter=" + node.state().counter("published").value() + " " + latest);
    }

    /** Writes unbuffered, so that the line survives a kill. */
    private void write(String line) {
        try {
            Files.writeString(
                    lines, System.nanoTime() + " " + line + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        } catch (IOException full) {
            throw new UncheckedIOException(full);
        }
    }
}
