package dev.grapevine.bench;

import dev.grapevine.Grapevine;
import dev.grapevine.RpcException;
import dev.grapevine.Service;
import dev.grapevine.Topic;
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
 * One member of the cluster that {@code bench/soak} runs, in a process of its own. It uses everything that the library
 * offers, and writes down what it did and what it saw: one line each, which begins with {@link System#nanoTime}, the
 * same clock for all processes of a computer. It prints a line when it is ready.
 *
 * <p>Arguments: name, address, seeds, directory for the state, file for the lines, number of members and agents.
 */
public final class SoakMember {
    private static final int JOBS = 10;

    private final String name;
    private final String life;
    private final Path lines;
    private final Grapevine node;
    private final Scheduler scheduler;
    private final ScheduledExecutorService timer = Executors.newScheduledThreadPool(3);
    private int number;
    private int asked;
    private volatile boolean ends;

    private SoakMember(String name, String address, String seeds, Path directory, Path lines, int everybody) {
        this.name = name;
        this.life = name + "/" + ProcessHandle.current().pid();
        this.lines = lines;
        write("begins " + life);
        this.node = Grapevine.builder(name)
                .bind(address)
                .seeds(seeds)
                .encryptionKey(System.getenv("GRAPEVINE_KEY"))
                .dataDirectory(directory)
                .tags(Map.of("role", "soak"))
                .start(this::listen);
        this.scheduler = new Scheduler(node, everybody);
    }

    /** Runs until the process ends. */
    public static void main(String[] args) throws Exception {
        new SoakMember(args[0], args[1], args[2], Path.of(args[3]), Path.of(args[4]), Integer.parseInt(args[5])).run();
    }

    private static Topic news(Grapevine from) {
        return from.topic("news").withGuarantee(Guarantee.FIFO).withRetention(Duration.ofMinutes(10));
    }

    private void listen(Grapevine starting) {
        news(starting).subscribe(message -> write("got " + message.asString()));
        news(starting).onLost(loss -> write("lost " + loss));
        starting.rpc().onRequest("echo", call -> call.respond(call.asString()));
        starting.onQuery("load", question -> question.respond(name));
        starting.onMember(change -> {
            if (change.kind() == Kind.FAILED) write("failure " + change.member().name() + " " + change.evidence());
        });
    }

    private void run() throws Exception {
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            ends = true;
            timer.shutdownNow();
            node.close();
            write("closed");
        }));
        node.initialSync(Duration.ofMinutes(5)).join();
        node.services().register(Service.named("soak").port(node.port())).join();
        for (int i = 0; i < JOBS; i++) {
            String job = "job-" + i;
            scheduler.every(Duration.ofSeconds(20), job, due -> write("job " + job + " " + due));
        }
        write("ready " + life);
        System.out.println("ready");
        every(1, () -> {
            if (!isOver()) scheduler.tick(Instant.now());
        });
        every(10, this::speak);
        every(10, this::ask);
        every(10, this::report);
        Thread.sleep(Long.MAX_VALUE);
    }

    private void every(int seconds, Runnable task) {
        long first = ThreadLocalRandom.current().nextLong(1_000L * seconds);
        timer.scheduleWithFixedDelay(
                () -> {
                    try {
                        task.run();
                    } catch (RuntimeException failed) {
                        if (!ends) write("failed " + failed);
                    }
                },
                first,
                1_000L * seconds,
                TimeUnit.MILLISECONDS);
    }

    /** At the end nobody writes any more, so that all states can become equal. */
    private boolean isOver() {
        return Files.exists(lines.resolveSibling("over"));
    }

    /** Publishes a message, and writes to the shared state. */
    private void speak() {
        if (isOver()) return;
        String text = life + " " + ++number;
        write("saying " + text);
        news(node).publish(text).join();
        write("adding " + text);
        var members = node.state().set("members");
        CompletableFuture.allOf(
                        node.state().counter("said").add(1),
                        node.state().lwwMap("said").put(name, text),
                        node.state()
                                .lwwMap("mode")
                                .put("k" + ThreadLocalRandom.current().nextInt(50), text),
                        number % 2 == 1 ? members.add(life) : members.remove(life),
                        node.state().nodeState().put("number", text))
                .join();
        node.state().flush().join();
        write("added " + text);
    }

    /** Asks one member, and now and then all of them. */
    private void ask() {
        List<String> others = node.members().stream()
                .filter(member -> member.isLive() && member.name().startsWith("m"))
                .map(Member::name)
                .filter(other -> !other.equals(name))
                .toList();
        if (others.isEmpty()) return;
        String other = others.get(ThreadLocalRandom.current().nextInt(others.size()));
        String question = life + " " + ++asked;
        try {
            boolean isRight = node.rpc()
                    .request(other, "echo", question)
                    .join()
                    .asString()
                    .equals(question);
            write(isRight ? "answer " + other : "wrong-answer " + other);
        } catch (CompletionException failed) {
            if (!(failed.getCause() instanceof RpcException why)) throw failed;
            write("no-answer " + other + " " + why.reason());
        }
        if (asked % 6 != 0) return;
        var result = node.query("load").tag("role", "soak").send().join();
        write("query " + result.targets() + " " + result.responses().size());
    }

    /** What this node costs, and what it knows. */
    private void report() {
        System.gc();
        Map<String, Long> cost = new TreeMap<>(node.metrics());
        cost.keySet().removeIf(key -> !key.contains("bytes") || key.endsWith("_in"));
        cost.put(
                "heap", ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed());
        cost.put(
                "processor",
                ProcessHandle.current().info().totalCpuDuration().orElseThrow().toMillis());
        write("cost " + cost);
        Map<String, String> said = new TreeMap<>();
        for (String key : node.state().lwwMap("said").keys())
            said.put(key, node.state().lwwMap("said").getString(key).orElse(""));
        write("state digest=" + Long.toHexString(node.state().status().digest()) + " members=" + node.liveMembers()
                + " said=" + node.state().counter("said").value() + " " + said);
    }

    /** Each line is written at once, so that it survives a kill. */
    private void write(String line) {
        try {
            Files.writeString(
                    lines, System.nanoTime() + " " + line + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        } catch (IOException full) {
            throw new UncheckedIOException(full);
        }
    }
}
