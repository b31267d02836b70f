package dev.grapevine.bench;

import com.sun.management.OperatingSystemMXBean;
import dev.grapevine.Grapevine;
import dev.grapevine.Topic;
import dev.grapevine.core.Guarantee;
import dev.grapevine.runtime.EventLoop;
import dev.grapevine.runtime.SocketEnvironment;
import dev.grapevine.topic.TopicEvent;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Measures the topic throughput from one publisher to all nodes in one process, for each guarantee. The baseline is a
 * plain TCP fan-out with one connection per subscriber and length-prefixed messages in small batches.
 *
 * <p>Arguments: nodes (10), message bytes (128), seconds per measurement (5).
 */
public final class TopicThroughputBench {
    private static final int OUTSTANDING = 512;
    private static final OperatingSystemMXBean SYSTEM =
            ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);

    private TopicThroughputBench() {}

    /** Runs the benchmark. */
    public static void main(String[] args) throws IOException, InterruptedException {
        int nodes = args.length > 0 ? Integer.parseInt(args[0]) : 10;
        int size = args.length > 1 ? Integer.parseInt(args[1]) : 128;
        double seconds = args.length > 2 ? Double.parseDouble(args[2]) : 5;
        System.out.printf(
                "%-10s %12s %14s %12s %10s %10s%n",
                "guarantee", "messages/s", "deliveries/s", "CPU us each", "received", "sent");
        tcp(nodes, size, seconds / 2, false); // JIT warm-up
        tcp(nodes, size, seconds, true);
        for (Guarantee guarantee : Guarantee.values()) topics(nodes, size, seconds, guarantee);
    }

    private static void row(String label, long messages, long deliveries, double seconds, long cpu, String more) {
        System.out.printf(
                Locale.ROOT,
                "%-10s %12.0f %14.0f %12.2f %s%n",
                label,
                messages / seconds,
                deliveries / seconds,
                cpu / 1e3 / deliveries,
                more);
    }

    private static void topics(int count, int size, double seconds, Guarantee guarantee)
            throws IOException, InterruptedException {
        List<EventLoop> loops = new ArrayList<>();
        List<Grapevine> nodes = new ArrayList<>();
        AtomicLong received = new AtomicLong();
        try {
            int processors = Runtime.getRuntime().availableProcessors();
            for (int i = 0; i < Math.min(processors, count); i++) loops.add(EventLoop.start("storm-" + i));
            String seed = "";
            for (int i = 0; i < count; i++) {
                var builder = Grapevine.builder("n" + i);
                if (i > 0) builder.seeds(seed);
                nodes.add(SocketEnvironment.on(loops.get(i % loops.size())).start(builder::start));
                if (i == 0) seed = nodes.getFirst().address().toString();
            }
            for (Grapevine node : nodes) node.awaitMembers(count, Duration.ofSeconds(60));
            for (int i = 1; i < count; i++)
                nodes.get(i).listen(event -> {
                    if (event instanceof TopicEvent.Delivered) received.incrementAndGet();
                });
            Topic topic = nodes.getFirst().topic("storm").withGuarantee(guarantee);
            publish(topic, size, seconds / 2); // JIT warm-up; also builds the broadcast tree
            settle(received);
            long before = received.get();
            long cpu = SYSTEM.getProcessCpuTime();
            long[] payloads = payloads(nodes);
            long began = System.nanoTime();
            long published = publish(topic, size, seconds);
            long last = settle(received);
            double took = (last - began) / 1e9;
            long deliveries = received.get() - before;
            long[] after = payloads(nodes);
            row(
                    guarantee.toString(),
                    published,
                    deliveries,
                    took,
                    SYSTEM.getProcessCpuTime() - cpu,
                    String.format(
                            Locale.ROOT,
                            "%10.3f %10.3f%s",
                            (after[0] - payloads[0]) / (double) deliveries,
                            (after[1] - payloads[1]) / (double) deliveries,
                            deliveries == published * (count - 1)
                                    ? ""
                                    : "  " + deliveries + " of " + published * (count - 1)));
        } finally {
            for (EventLoop loop : loops) loop.close();
        }
    }

    private static long[] payloads(List<Grapevine> nodes) {
        long[] sum = new long[2];
        for (Grapevine node : nodes) {
            Map<String, Long> counters = node.metrics();
            sum[0] += counters.getOrDefault("topic_payloads_in", 0L);
            sum[1] += counters.getOrDefault("topic_payloads_out", 0L);
        }
        return sum;
    }

    private static long publish(Topic topic, int size, double seconds) {
        byte[] bytes = new byte[size];
        ArrayDeque<CompletableFuture<?>> waiting = new ArrayDeque<>();
        long until = System.nanoTime() + (long) (seconds * 1e9);
        long published = 0;
        while (System.nanoTime() < until) {
            while (waiting.size() >= OUTSTANDING) waiting.removeFirst().join();
            waiting.add(topic.publish(bytes));
            published++;
        }
        while (!waiting.isEmpty()) waiting.removeFirst().join();
        return published;
    }

    /** Waits until a second passes without a delivery. Returns the time of the last one. */
    private static long settle(AtomicLong received) throws InterruptedException {
        long last = System.nanoTime();
        for (long before = -1; System.nanoTime() - last < 1_000_000_000L; Thread.sleep(5)) {
            long now = received.get();
            if (now != before) last = System.nanoTime();
            before = now;
        }
        return last;
    }

    private static void tcp(int count, int size, double seconds, boolean shown)
            throws IOException, InterruptedException {
        AtomicLong received = new AtomicLong();
        List<DataOutputStream> out = new ArrayList<>();
        List<Socket> sockets = new ArrayList<>();
        try (ServerSocket server = new ServerSocket(0, count, InetAddress.getLoopbackAddress())) {
            for (int i = 1; i < count; i++) {
                Socket socket = new Socket(server.getInetAddress(), server.getLocalPort());
                Socket accepted = server.accept();
                sockets.add(socket);
                sockets.add(accepted);
                out.add(new DataOutputStream(new BufferedOutputStream(socket.getOutputStream(), 16 << 10)));
                Thread.ofVirtual().start(() -> read(accepted, received));
            }
            byte[] bytes = new byte[size];
            long cpu = SYSTEM.getProcessCpuTime();
            long began = System.nanoTime();
            long until = began + (long) (seconds * 1e9);
            long published = 0;
            while (System.nanoTime() < until) {
                for (DataOutputStream stream : out) {
                    stream.writeInt(size);
                    stream.write(bytes);
                }
                // Small batches, like our publisher.
                if (++published % 8 == 0) for (DataOutputStream stream : out) stream.flush();
            }
            for (DataOutputStream stream : out) stream.flush();
            double took = (settle(received) - began) / 1e9;
            if (shown) row("plain TCP", published, received.get(), took, SYSTEM.getProcessCpuTime() - cpu, "");
        } finally {
            for (Socket socket : sockets) socket.close();
        }
    }

    private static void read(Socket socket, AtomicLong received) {
        try (DataInputStream in = new DataInputStream(new BufferedInputStream(socket.getInputStream(), 16 << 10))) {
            while (true) {
                in.readFully(new byte[in.readInt()]); // a new array for each message, as a subscriber gets
                received.incrementAndGet();
            }
        } catch (IOException e) {
            // The sender has closed it.
        }
    }
}
