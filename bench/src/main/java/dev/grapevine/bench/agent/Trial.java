package dev.grapevine.bench.agent;

import dev.grapevine.bench.harness.Usage;
import dev.grapevine.bench.results.Figure;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.SimpleResolver;
import org.xbill.DNS.Type;

/** One server on Consul's default ports, and its clients. */
final class Trial implements AutoCloseable {
    private static final Duration SETTLE = Duration.ofSeconds(1);
    private static final Duration DNS_INTERVAL = Duration.ofMillis(10);
    private static final String SERVICE = "health/service/web?passing";
    private static final String INSTANCE = """
            {"Name": "web", "ID": "web-%d", "Port": 80, "Check": {"TTL": "1h", "Status": "passing"}}""";

    private final Process server;
    private final boolean acceptsGzip;
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final SimpleResolver resolver =
            new SimpleResolver(new InetSocketAddress(InetAddress.getLoopbackAddress(), 8600));

    Trial(List<String> command, boolean acceptsGzip) throws IOException {
        this.acceptsGzip = acceptsGzip;
        ProcessBuilder builder =
                new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(ProcessBuilder.Redirect.DISCARD);
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        server = builder.start();
    }

    Map<Figure, Double> run(int instances, int waiters, int changes)
            throws IOException, InterruptedException, ExecutionException {
        awaitStart();
        request("agent/service/register", "{\"Name\": \"db\"}");
        for (int i = 0; i < instances; i++) request("agent/service/register", INSTANCE.formatted(i));
        String index = settledIndex();
        List<Double> idle = new ArrayList<>();
        for (int i = 0; i < 300; i++) idle.add(lookUp());

        List<Double> busy = new ArrayList<>();
        long waitedNanos = 0;
        Duration cpuBefore = cpu();
        for (int change = 0; change < changes; change++) {
            String query = SERVICE + "&index=" + index;
            List<Future<String>> waiting = Stream.generate(() -> threads.submit(() -> request(query, null)))
                    .limit(waiters)
                    .toList();
            Thread.sleep(SETTLE);
            long start = System.nanoTime();
            request("agent/check/" + (change % 2 == 0 ? "fail" : "pass") + "/service:web-0", "");
            do busy.add(lookUp());
            while (!waiting.stream().allMatch(Future::isDone));
            waitedNanos += System.nanoTime() - start;
            for (Future<String> waiter : waiting)
                if (waiter.get().equals(index)) throw new IOException("a waiter missed the change");
            index = waiting.getLast().get();
        }
        return Map.of(
                Figure.CHANGE_CPU_MILLIS, cpu().minus(cpuBefore).toMillis() / (double) changes,
                Figure.PEAK_MIB, Usage.memoryKib(server.toHandle(), "VmHWM") / 1024,
                Figure.LAST_WAITER_MILLIS, waitedNanos / 1e6 / changes,
                Figure.DNS_P99_MILLIS, p99(busy),
                Figure.IDLE_DNS_P99_MILLIS, p99(idle));
    }

    private void awaitStart() throws IOException, InterruptedException {
        for (int attempt = 0; ; attempt++) {
            Thread.sleep(SETTLE);
            if (!server.isAlive()) throw new IOException("the server has exited: are the ports 8500 and 8600 free?");
            try {
                request(SERVICE, null);
                return;
            } catch (IOException e) {
                if (attempt == 60) throw e;
            }
        }
    }

    private String settledIndex() throws IOException, InterruptedException {
        for (String last = ""; ; Thread.sleep(SETTLE)) {
            String index = request(SERVICE, null);
            if (index.equals(last)) return index;
            last = index;
        }
    }

    /** Sends a GET, or a PUT if there is a body, reads the whole response and returns its index. */
    private String request(String path, @Nullable String body) throws IOException {
        HttpURLConnection connection = (HttpURLConnection)
                URI.create("http://127.0.0.1:8500/v1/" + path).toURL().openConnection();
        if (acceptsGzip) connection.setRequestProperty("Accept-Encoding", "gzip");
        if (body != null) {
            connection.setRequestMethod("PUT");
            connection.setDoOutput(true);
            connection.getOutputStream().write(body.getBytes(StandardCharsets.UTF_8));
        }
        try (InputStream response = connection.getInputStream()) {
            response.transferTo(OutputStream.nullOutputStream());
        }
        return String.valueOf(connection.getHeaderField("X-Consul-Index"));
    }

    private double lookUp() throws IOException, InterruptedException {
        Thread.sleep(DNS_INTERVAL);
        long start = System.nanoTime();
        resolver.send(Message.newQuery(
                org.xbill.DNS.Record.newRecord(Name.fromString("db.service.consul."), Type.A, DClass.IN)));
        return (System.nanoTime() - start) / 1e6;
    }

    private static double p99(List<Double> values) {
        return values.stream().sorted().toList().get(values.size() * 99 / 100);
    }

    private Duration cpu() {
        return server.info().totalCpuDuration().orElseThrow();
    }

    @Override
    public void close() {
        server.destroyForcibly().onExit().join();
        threads.close();
    }
}
