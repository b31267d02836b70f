package dev.grapevine.system.soak;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.Random;

/** Injects faults, one at a time, and records them in the {@link History}. Each kind occurs once before any repeats. */
final class Nemesis {
    private interface Action {
        void run() throws IOException, InterruptedException;
    }

    private final SoakCluster cluster;
    private final History history;
    private final Random random;
    private final Queue<Action> upcoming = new ArrayDeque<>();

    Nemesis(SoakCluster cluster, History history, long seed) {
        this.cluster = cluster;
        this.history = history;
        this.random = new Random(seed);
    }

    /** Starts the processes a few at a time, since a JVM's startup takes far more CPU than running it. */
    void startAll() throws IOException, InterruptedException {
        List<String> names = cluster.names();
        inject(Fault.Kind.STARTUP, names, () -> {
            for (int i = 0; i < names.size(); i += 4) cluster.start(names.subList(i, Math.min(i + 4, names.size())));
        });
    }

    void rollingUpgrade(Path checkout) throws IOException, InterruptedException {
        inject(Fault.Kind.GRACEFUL_RESTART, cluster.names(), () -> {
            for (String name : cluster.names()) {
                cluster.useCheckout(name, checkout);
                cluster.stop(name, "TERM");
                cluster.start(List.of(name));
            }
        });
    }

    /** Injects the next fault and blocks until it is over. */
    void injectNext() throws IOException, InterruptedException {
        if (upcoming.isEmpty()) {
            List<Action> actions = new ArrayList<>(List.of(
                    () -> restart(pick(cluster.members())),
                    () -> restart(pick(cluster.agents())),
                    () -> kill(pick(cluster.members())),
                    () -> kill(pick(cluster.agents())),
                    () -> suspend(pick(cluster.members())),
                    this::partition));
            if (cluster.canSkewClocks()) actions.add(() -> skewClock(pick(cluster.members())));
            Collections.shuffle(actions, random);
            upcoming.addAll(actions);
        }
        upcoming.remove().run();
    }

    private void restart(String name) throws IOException, InterruptedException {
        inject(Fault.Kind.GRACEFUL_RESTART, List.of(name), () -> {
            cluster.stop(name, "TERM");
            cluster.start(List.of(name));
        });
    }

    private void kill(String name) throws IOException, InterruptedException {
        inject(Fault.Kind.KILL, List.of(name), () -> {
            cluster.stop(name, "KILL");
            sleepOneOf(0, 5, 30);
            cluster.start(List.of(name));
        });
    }

    private void suspend(String name) throws IOException, InterruptedException {
        inject(Fault.Kind.SUSPEND, List.of(name), () -> {
            cluster.signal(name, "STOP");
            sleepOneOf(2, 10, 25);
            cluster.signal(name, "CONT");
        });
    }

    private void partition() throws IOException, InterruptedException {
        List<String> names = new ArrayList<>(cluster.names());
        Collections.shuffle(names, random);
        List<String> side = names.subList(0, 1 + random.nextInt(names.size() / 2));
        inject(Fault.Kind.PARTITION, side, () -> {
            cluster.partition(side);
            sleepOneOf(5, 15, 40);
            cluster.heal(side);
        });
    }

    private void skewClock(String name) throws IOException, InterruptedException {
        inject(Fault.Kind.CLOCK_SKEW, List.of(name), () -> {
            cluster.skewClock(name, pick(List.of("-2h", "+2h", "-400d", "+3m")));
            sleepOneOf(30);
            cluster.skewClock(name, "+0");
        });
    }

    private void inject(Fault.Kind kind, List<String> targets, Action action) throws IOException, InterruptedException {
        double start = History.now();
        action.run();
        history.add(new Fault(kind, start, History.now()));
        history.log("%s of %s took %.0f s".formatted(kind, targets, History.now() - start));
    }

    private void sleepOneOf(Integer... seconds) throws InterruptedException {
        Thread.sleep(Duration.ofSeconds(pick(List.of(seconds))));
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
