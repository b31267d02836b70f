package dev.grapevine.system.soak;

import dev.grapevine.testkit.history.Disturbance.Cause;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.regex.Pattern;

/** Injects faults, one at a time, and records them in the {@link Journal}. Each kind occurs once before any repeats. */
final class Nemesis {
    interface Action {
        void run() throws Exception;
    }

    /** Health must report a fault that has lasted this many seconds: the guarantee failures-are-reported. */
    private static final int DETECTION = 30;

    private static final List<Duration> CLOCK_OFFSETS =
            List.of(Duration.ofHours(-2), Duration.ofHours(2), Duration.ofDays(-400), Duration.ofMinutes(3));

    private final SoakCluster cluster;
    private final Journal journal;
    private final SoakLog log;
    private final Random random;
    private int cycles; // through all kinds; in every other one the faults are brief, and need not show in health
    private double lastFaultEnd;
    private final Queue<Action> upcoming = new ArrayDeque<>();

    Nemesis(SoakCluster cluster, Journal journal, SoakLog log) {
        this.cluster = cluster;
        this.journal = journal;
        this.log = log;
        this.random = new Random(SoakSetup.SETUP.seed());
    }

    /** Starts the processes a few at a time, since a JVM's startup takes far more CPU than running it. */
    void startAll() throws Exception {
        List<String> names = cluster.names();
        inject(Cause.START, names, () -> {
            for (int i = 0; i < names.size(); i += 4) cluster.start(names.subList(i, Math.min(i + 4, names.size())));
        });
    }

    void rollingUpgrade(Path checkout) throws Exception {
        for (String name : cluster.names()) cluster.useCheckout(name, checkout);
        rollOut(cluster.names(), false);
    }

    /** Runs an action that stops the long-lived processes, as a class histogram does for a full garbage collection. */
    void pauseLongLived(Action action) throws Exception {
        inject(Cause.PAUSE, SoakCluster.LONG_LIVED, action);
    }

    /** Injects the next fault and blocks until it is over. */
    void injectNext() throws Exception {
        if (upcoming.isEmpty()) {
            List<Action> actions = new ArrayList<>(List.of(
                    () -> rollOut(disposable(cluster.names()), cycles % 2 == 1),
                    () -> kill(pick(disposable(cluster.members()))),
                    () -> kill(pick(disposable(cluster.names()))),
                    () -> suspend(pick(cluster.names())),
                    () -> fillDisk(pick(cluster.names())),
                    () -> blockUdp(pick(cluster.members())),
                    this::renewCertificates,
                    this::partition));
            cycles++;
            actions.add(() -> skewClock(pick(cluster.members())));
            if (Boolean.getBoolean("grapevine.onlyRollouts"))
                actions.subList(1, actions.size()).clear();
            Collections.shuffle(actions, random);
            upcoming.addAll(actions);
        }
        upcoming.remove().run();
    }

    private static List<String> disposable(List<String> names) {
        return names.stream()
                .filter(name -> !SoakCluster.LONG_LIVED.contains(name))
                .toList();
    }

    private void rollOut(List<String> names, boolean replaces) throws Exception {
        // So that no earlier fault explains a call that fails in it.
        Thread.sleep(Duration.ofMillis((long) (1e3 * Math.max(0, lastFaultEnd + SoakRun.RECOVERY - journal.now()))));
        for (String name : names) {
            inject(Cause.LEAVE, List.of(name), () -> cluster.stop(name, "TERM"));
            if (replaces) cluster.replace(name);
            inject(Cause.START, List.of(name), () -> cluster.start(List.of(name)));
        }
    }

    /** This is no fault, so it excuses nothing. The hosts take turns, since their handshakes share one machine's CPU. */
    private void renewCertificates() throws Exception {
        for (String name : cluster.names()) {
            cluster.issueCertificate(name);
            sleepOneOf(2);
        }
        log.print("renewed all certificates");
    }

    private void fillDisk(String name) throws Exception {
        inject(Cause.DISK, List.of(name), () -> {
            Path filler = cluster.fillDisk(name);
            hold(List.of(name), "DISK_FAILING");
            Files.delete(filler);
        });
    }

    private void blockUdp(String name) throws Exception {
        inject(Cause.NETWORK, List.of(name), () -> {
            cluster.blockUdp(name);
            hold(List.of(name), "UDP_BLOCKED");
            cluster.unblockUdp(name);
        });
    }

    /** Lets a fault last. If that is long enough, a member outside of it must report each target with this text. */
    private void hold(List<String> targets, String text) throws Exception {
        if (cycles % 2 == 0) {
            sleepOneOf(1, 4, 10);
            return;
        }
        sleepOneOf(DETECTION);
        String via = pick(cluster.members().stream()
                .filter(name -> !targets.contains(name))
                .toList());
        String report = cluster.complaints(via).orElse("all are healthy");
        for (String target : targets) {
            Pattern name = Pattern.compile("\\b" + cluster.memberName(target) + "\\b");
            if (report.lines().anyMatch(line -> name.matcher(line).find() && line.contains(text)))
                log.print("health shows " + text + " for " + target);
            else log.violation("health does not show " + text + " for " + target + ":\n" + report);
        }
    }

    private void kill(String name) throws Exception {
        inject(Cause.CRASH, List.of(name), () -> {
            cluster.stop(name, "KILL");
            hold(List.of(name), "failed");
            cluster.start(List.of(name));
        });
    }

    private void suspend(String name) throws Exception {
        inject(Cause.PAUSE, List.of(name), () -> {
            cluster.suspend(name);
            hold(List.of(name), "failed");
            cluster.resume(name);
        });
    }

    private void partition() throws Exception {
        List<String> names = new ArrayList<>(cluster.names());
        Collections.shuffle(names, random);
        List<String> side = names.subList(0, 1 + random.nextInt(names.size() / 2));
        inject(Cause.PARTITION, side, () -> {
            cluster.partition(side);
            hold(side, "failed");
            cluster.heal(side);
        });
    }

    private void skewClock(String name) throws Exception {
        inject(Cause.CLOCK, List.of(name), () -> {
            cluster.skewClock(name, pick(CLOCK_OFFSETS));
            sleepOneOf(30);
            cluster.skewClock(name, Duration.ZERO);
        });
    }

    private void inject(Cause cause, List<String> targets, Action action) throws Exception {
        double start = journal.now();
        action.run();
        double seconds = journal.now() - start;
        if (cause != Cause.LEAVE && (cause != Cause.START || targets.size() > 1)) lastFaultEnd = journal.now();
        List<Integer> hosts = targets.stream().map(cluster::host).toList();
        journal.write(
                new Journal.Entry(start, Journal.CLUSTER, new Journal.Fault(cause, hosts, cause.name(), seconds)));
        log.print("%s of %s took %.0f s".formatted(cause, targets, seconds));
    }

    private void sleepOneOf(Integer... seconds) throws InterruptedException {
        Thread.sleep(Duration.ofSeconds(pick(List.of(seconds))));
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
