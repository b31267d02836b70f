package dev.grapevine.spring.test;

import dev.grapevine.testkit.SimulatedCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** What the instances have done, and a way for them to take time. */
final class Diary {
    final List<String> lines = new ArrayList<>();
    final List<String> timed = new ArrayList<>();
    private final SimulatedCluster cluster;

    Diary(SimulatedCluster cluster) {
        this.cluster = cluster;
    }

    void write(String line) {
        lines.add(line);
        timed.add(cluster.now() + " " + line);
    }

    void sleep(Duration time) {
        cluster.runFor(time);
    }

    List<String> startingWith(String prefix) {
        return lines.stream().filter(line -> line.startsWith(prefix)).toList();
    }
}
