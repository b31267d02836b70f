package dev.grapevine.system.kubernetes;

import dev.grapevine.system.TestNetwork;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedDeque;

/**
 * A stand-in for Kubernetes: runs each pod as a process with its own address, and maintains the DNS records of headless
 * services.
 */
final class FakeKubernetes implements AutoCloseable {
    /** A running pod. */
    static final class Pod {
        final String service;
        final String name;
        final int host;
        final Process process;
        private final ConcurrentLinkedDeque<String> output = new ConcurrentLinkedDeque<>();
        private volatile Set<String> members = Set.of();

        private Pod(String service, String name, int host, Process process) {
            this.service = service;
            this.name = name;
            this.host = host;
            this.process = process;
            Thread.ofPlatform().daemon().name(name).start(this::read);
        }

        /** Returns the names of the live members that this pod knows, including itself. */
        Set<String> members() {
            return members;
        }

        private void read() {
            try (BufferedReader lines = process.inputReader()) {
                for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                    output.add(line);
                    if (line.startsWith("members "))
                        members = Set.of(line.substring(8).split(" "));
                }
            } catch (IOException closed) {
                output.add("(closed)");
            }
        }

        @Override
        public String toString() {
            return name + " at host " + host + " knows " + members + "\n  " + String.join("\n  ", output) + "\n";
        }
    }

    final TestNetwork network = new TestNetwork();
    private final NameServer nameServer;
    private final Map<String, String> keys; // by service
    private final Map<String, Pod> pods = new TreeMap<>();
    private int started;

    /** Kubernetes publishes a pod's address with a short delay. */
    private static final long LAG_MILLIS = 500;

    /**
     * Starts the network and its name server.
     *
     * @param keys the encryption key of each service's cluster
     */
    FakeKubernetes(Map<String, String> keys) throws IOException {
        this.keys = keys;
        nameServer = new NameServer(network.gateway());
    }

    /** Starts a pod on the given host and publishes its address. */
    Pod start(String service, int host) throws IOException {
        List<String> command = new ArrayList<>(network.on(host));
        writeResolvConf(host);
        String name = service + "-" + ++started;
        command.addAll(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-Xmx48m",
                "-cp",
                System.getProperty("surefire.test.class.path", System.getProperty("java.class.path")),
                PodMain.class.getName()));
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        Map<String, String> environment = builder.environment();
        environment.put("HOSTNAME", name);
        environment.put("GRAPEVINE_CLUSTER", service);
        environment.put("GRAPEVINE_SEEDS", service);
        environment.put("GRAPEVINE_KEY", keys.get(service));
        Pod pod = new Pod(service, name, host, builder.start());
        pods.put(name, pod);
        Thread.ofVirtual().start(() -> publish(pod));
        return pod;
    }

    /** As with {@code publishNotReadyAddresses}. */
    private void publish(Pod pod) {
        try {
            Thread.sleep(LAG_MILLIS);
            if (pod.process.isAlive()) nameServer.add(pod.service, network.address(pod.host));
        } catch (InterruptedException | IOException failed) {
            throw new AssertionError(failed);
        }
    }

    private void writeResolvConf(int host) throws IOException {
        network.writeEtcFile(host, "resolv.conf", """
                nameserver %s
                search default.svc.cluster.local svc.cluster.local cluster.local
                options ndots:5
                """.formatted(network.gateway()));
    }

    /** Removes a pod from DNS, sends it SIGTERM as Kubernetes does, and waits for it to exit. */
    void stop(Pod pod) throws IOException, InterruptedException {
        pods.remove(pod.name);
        nameServer.remove(pod.service, network.address(pod.host));
        pod.process.destroy();
        pod.process.waitFor();
    }

    List<Pod> pods(String service) {
        return pods.values().stream().filter(pod -> pod.service.equals(service)).toList();
    }

    @Override
    public void close() throws IOException {
        for (Pod pod : pods.values()) pod.process.destroyForcibly().onExit().join();
        nameServer.close();
        network.close();
    }
}
