package dev.grapevine.cli.replay;

import dev.grapevine.core.Effect;
import dev.grapevine.core.Event;
import dev.grapevine.core.Input;
import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.recording.Entry;
import dev.grapevine.recording.KeyFinder;
import dev.grapevine.sim.replay.Divergence;
import dev.grapevine.sim.replay.NodeReplay;
import dev.grapevine.sim.replay.Recording;
import dev.grapevine.sim.replay.Replay;
import dev.grapevine.stack.NodeMachine;
import dev.grapevine.stack.NodeSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Replays one node, and counts and prints what happens. */
final class NodeRun {
    private final Recording recording;
    private final NodeMachine machine;
    private final NodeSettings settings;
    private final Replay replay;
    private final Map<String, Long> kinds = new TreeMap<>();
    private final Map<String, Long> effects = new TreeMap<>();
    private final Map<String, Long> events = new TreeMap<>();
    private final @Nullable String breakAt;
    private final @Nullable Consumer<String> lines;
    private ReplayResult.@Nullable Broke broke;

    /**
     * @param breakAt the event to stop at, as {@link EventNames#matches} takes it; null for none
     * @param lines receives a line for each input and effect; null for none
     */
    NodeRun(Path path, KeyFinder keys, @Nullable String breakAt, @Nullable Consumer<String> lines) throws IOException {
        recording = Recording.open(path, keys);
        settings = NodeReplay.settings(recording.header(), recording.keys());
        machine = NodeReplay.machine(recording.header(), recording.keys());
        replay = new Replay(recording, machine);
        this.breakAt = breakAt;
        this.lines = lines;
    }

    /** Runs to the end of the recording, to this time of the node, or to the wanted event. */
    ReplayResult run(long untilNanos) throws IOException {
        long began = System.nanoTime();
        if (!recording.canBeReplayed()) return read(untilNanos, began);
        while (broke == null && replay.nextNanos() <= untilNanos) step();
        return result((System.nanoTime() - began) / 1e6, replay.nowNanos(), members());
    }

    /** Reads a recording that cannot be replayed: its inputs, and the member changes that the node recorded. */
    private ReplayResult read(long untilNanos, long began) throws IOException {
        Findings findings = new Findings();
        long atNanos = 0;
        for (Entry.Handled next;
                broke == null && (next = recording.next()) != null && next.nowNanos() <= untilNanos; ) {
            atNanos = next.nowNanos();
            kinds.merge(next.input().getClass().getSimpleName(), 1L, Long::sum);
            String effects = next.result().effects().length + " effects";
            line(atNanos, recording.inputIndex(), "<- " + Replay.describe(next.input()) + "; " + effects);
            for (MembershipEvent event : recording.membershipEvents()) {
                findings.add(event);
                events.merge(EventNames.name(event), 1L, Long::sum);
                line(atNanos, recording.inputIndex(), " * " + EventNames.sentence(event));
                if (breakAt != null && broke == null && EventNames.matches(breakAt, event))
                    broke = broke(event, recording.inputIndex(), atNanos, findings.why(EventNames.subject(event)));
            }
        }
        return result((System.nanoTime() - began) / 1e6, atNanos, findings.members());
    }

    private void step() throws IOException {
        Input input = replay.step();
        if (input == null) return;
        kinds.merge(input.getClass().getSimpleName(), 1L, Long::sum);
        line("<- " + Replay.describe(input));
        for (Effect effect : replay.effects()) {
            effects.merge(effect.getClass().getSimpleName(), 1L, Long::sum);
            if (effect instanceof Effect.Publish(Event event)) {
                events.merge(EventNames.name(event), 1L, Long::sum);
                line(" * " + EventNames.sentence(event));
                if (breakAt != null && broke == null && EventNames.matches(breakAt, event))
                    broke = broke(event, replay.inputs() - 1, replay.nowNanos(), why(EventNames.subject(event)));
            } else line("-> " + Replay.describe(effect));
        }
    }

    private List<Evidence> why(@Nullable String subject) {
        return subject == null ? List.of() : machine.membership().why(subject);
    }

    private static ReplayResult.Broke broke(Event event, long input, long atNanos, List<Evidence> why) {
        return new ReplayResult.Broke(
                input,
                seconds(atNanos),
                EventNames.name(event),
                EventNames.sentence(event),
                why.stream().map(Evidence::describe).toList());
    }

    private void line(String text) {
        line(replay.nowNanos(), replay.inputs() - 1, text);
    }

    private void line(long atNanos, long input, String text) {
        if (lines != null) lines.accept(String.format(Locale.ROOT, "%12.6f #%-6d %s", atNanos / 1e9, input, text));
    }

    private ReplayResult result(double wallMillis, long atNanos, List<ReplayResult.MemberLine> members) {
        return new ReplayResult(
                recording.folder().toString(),
                settings.name(),
                settings.cluster(),
                settings.generation(),
                Instant.ofEpochMilli(recording.header().startEpochMillis()).toString(),
                Long.toString(recording.header().seed()),
                switch (replay.state()) {
                    case RUNNING -> "stopped";
                    case SAME -> broke == null ? "same" : "stopped";
                    case DIFFERENT -> "different";
                    case INCOMPLETE -> "incomplete";
                },
                replay.inputs(),
                seconds(atNanos),
                Math.round(wallMillis * 10) / 10.0,
                different(replay.divergence()),
                replay.incompleteReason(),
                broke,
                kinds,
                effects,
                events,
                recording.tornBytes(),
                recording.closedCleanly(),
                members);
    }

    private static ReplayResult.@Nullable Different different(@Nullable Divergence found) {
        if (found == null) return null;
        return new ReplayResult.Different(
                found.input(), seconds(found.atNanos()), found.location(), found.inputDescription(), found.detail());
    }

    private List<ReplayResult.MemberLine> members() {
        return machine.membership().members().stream()
                .map(member -> line(member, machine.membership().why(member.name())))
                .sorted(Comparator.comparing(ReplayResult.MemberLine::name))
                .toList();
    }

    static ReplayResult.MemberLine line(Member member, List<Evidence> why) {
        return new ReplayResult.MemberLine(
                member.name(),
                member.status().name().toLowerCase(Locale.ROOT),
                member.generation(),
                member.incarnation(),
                member.address().toString(),
                why.isEmpty() ? "" : why.getLast().reason());
    }

    static double seconds(long nanos) {
        return Math.round(nanos / 1e3) / 1e6;
    }
}
