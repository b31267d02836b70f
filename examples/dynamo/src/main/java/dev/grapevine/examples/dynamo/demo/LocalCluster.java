package dev.grapevine.examples.dynamo.demo;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** Node processes on a {@link Network}, with their data in a temporary directory. Nothing outlives this JVM. */
final class LocalCluster {
    private final Network network;
    private final Path directory = Files.createTempDirectory("dynamo-");
    private final List<NodeProcess> nodes = new ArrayList<>();
    private boolean stopped;

    LocalCluster(List<String> names) throws IOException, InterruptedException {
        network = new Network(names.size());
        Runtime.getRuntime().addShutdownHook(new Thread(this::stop)); // also runs on Ctrl-C
        for (String name : names) start(name);
        for (int i = 0; i < names.size(); i++) network.connect(i, node(i).gossipPort());
    }

    private synchronized void start(String name) throws IOException {
        if (stopped) throw new IOException("interrupted");
        String advertised = network.advertised(nodes.size());
        nodes.add(new NodeProcess(
                name, directory, "--advertise=" + advertised, "--seed=" + network.advertised(0), "--probe-millis=300"));
    }

    NodeProcess node(int index) {
        return nodes.get(index);
    }

    Network network() {
        return network;
    }

    private synchronized void stop() {
        stopped = true;
        nodes.forEach(NodeProcess::close);
        try (network;
                Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) Files.delete(file);
        } catch (IOException e) {
            System.err.println("Could not delete " + directory + ": " + e);
        }
    }
}
