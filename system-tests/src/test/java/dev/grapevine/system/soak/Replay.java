package dev.grapevine.system.soak;

import dev.grapevine.system.soak.Journal.Entry;
import dev.grapevine.testkit.history.Disturbance;
import dev.grapevine.testkit.history.Disturbance.Cause;
import dev.grapevine.testkit.history.History;
import dev.grapevine.testkit.history.HistoryWriter;
import dev.grapevine.testkit.history.Instance;
import dev.grapevine.testkit.history.Lifecycle;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Puts the {@linkplain Journal journals} of a run together into one history, like that of a simulation. */
final class Replay {
    /** A process whose heartbeat is a second late may miss the shortest timeout, that of a rate limiter. */
    private static final double STARVATION = SoakMember.HEARTBEAT_MILLIS / 1e3 + 1;

    private static final String STARVED = "CPU starvation";

    private final HistoryWriter writer = new HistoryWriter(SoakSetup.SETUP, () -> this.now);
    private final History history = writer.history();
    private final Map<Instance, List<String>> liveMembers = new HashMap<>();
    private double now;
    private double faultsEndAt;

    private Replay() {}

    static History of(Path directory) throws IOException {
        List<Entry> entries = Journal.merge(directory);
        entries.addAll(starvation(entries));
        entries.sort(Comparator.comparingDouble(Entry::at));
        Replay replay = new Replay();
        for (Entry entry : entries) {
            replay.now = entry.at();
            if (entry.fact() instanceof Journal.End) break;
            replay.apply(entry);
        }
        return replay.finish();
    }

    /** Returns the pauses that nobody injected: the machine was too busy to run a process on time. */
    private static List<Entry> starvation(List<Entry> entries) {
        List<Entry> pauses = new ArrayList<>();
        Map<Integer, Journal.Started> processes = new HashMap<>();
        Map<Integer, Double> awakeAt = new HashMap<>();
        for (Entry entry : entries)
            switch (entry.fact()) {
                case Journal.Started started -> processes.put(entry.process(), started);
                case Lifecycle.Frozen frozen -> awakeAt.put(entry.process(), History.NEVER);
                case Lifecycle.Resumed resumed -> awakeAt.put(entry.process(), entry.at());
                case Journal.Heartbeat heartbeat -> {
                    double since = awakeAt.getOrDefault(entry.process(), entry.at());
                    awakeAt.put(entry.process(), Math.max(since, entry.at()));
                    if (entry.at() - since <= STARVATION) continue;
                    Journal.Started starved = processes.get(entry.process());
                    Journal.Fault pause =
                            new Journal.Fault(Cause.PAUSE, List.of(starved.host()), STARVED, entry.at() - since);
                    pauses.add(new Entry(since, Journal.CLUSTER, pause));
                }
                default -> {}
            }
        return pauses;
    }

    static boolean isStarvation(Disturbance fault) {
        return fault.toString().equals(STARVED);
    }

    private void apply(Entry entry) {
        switch (entry.fact()) {
            case Journal.Started started -> writer.start(entry.process(), SoakSetup.pod(started), null, new RealTime());
            case Journal.Fault fault -> {
                BitSet hosts = new BitSet();
                fault.hosts().forEach(hosts::set);
                writer.begin(fault.cause(), hosts, fault.description(), fault.seconds());
                faultsEndAt = Math.max(faultsEndAt, now + fault.seconds());
            }
            case Journal.Heartbeat(List<String> live) -> {
                liveMembers.put(history.instances().get(entry.process()), live);
                boolean wasCalm = writer.isCalm();
                writer.setAgreed(isAgreed(live));
                if (writer.isCalm() && !wasCalm) writer.addRecovery(faultsEndAt);
            }
            default -> history.instances().get(entry.process()).record(entry.fact());
        }
    }

    /** Returns whether every member is ready and has this list, with the running members and the agents. */
    private boolean isAgreed(List<String> live) {
        List<Instance> running = history.running();
        return live.size() == running.size() + SoakSetup.AGENTS
                && running.stream()
                        .allMatch(member -> member.isReady()
                                && live.contains(member.name())
                                && live.equals(liveMembers.get(member)));
    }

    private History finish() {
        if (!writer.isCalm() && faultsEndAt + SoakRun.RECOVERY < now) writer.addRecovery(faultsEndAt);
        return writer.finish();
    }
}
