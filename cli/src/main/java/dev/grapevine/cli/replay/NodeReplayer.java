package dev.grapevine.cli.replay;

import dev.grapevine.core.Effect;
import dev.grapevine.core.Event;
import dev.grapevine.core.Input;
import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.recording.KeyFinder;
import dev.grapevine.recording.RecordingEntry;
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
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Replays one node, counting and optionally listing its inputs, effects and events. */
final class NodeReplayer {
    private final Recording recording;
    private final NodeMachine machine;
    private final NodeSettings settings;
    private final Replay replay;
    private final Map<String, Long> inputCounts = new TreeMap<>();
    private final Map<String, Long> effectCounts = new TreeMap<>();
    private final Map<String, Long> eventCounts = new TreeMap<>();
    private final @Nullable String breakAt;
    private final @Nullable Consumer<String> listing;
    private ReplayResult.@Nullable Breakpoint breakpoint;

    /**
     * Opens the recording.
     *
     * @param breakAt the event to stop at (see {@link EventNames#matches}), or null
     * @param listing receives one line per input and effect, or null
     */
    NodeReplayer(Path path, KeyFinder keys, @Nullable String breakAt, @Nullable Consumer<String> listing)
            throws IOException {
        recording = Recording.open(path, keys);
        settings = NodeReplay.settings(recording.header(), recording.keys());
        machine = NodeReplay.machine(recording.header(), recording.keys());
        replay = new Replay(recording, machine);
        this.breakAt = breakAt;
        this.listing = listing;
    }

    /** Replays until the recording ends, the node's clock passes {@code untilNanos}, or the breakpoint is hit. */
    ReplayResult run(long untilNanos) throws IOException {
        long startNanos = System.nanoTime();
        if (!recording.canBeReplayed()) return readWithoutReplay(untilNanos, startNanos);
        while (breakpoint == null && replay.nextNanos() <= untilNanos) step();
        return result((System.nanoTime() - startNanos) / 1e6, replay.nowNanos(), members());
    }

    /** Reads the inputs and membership events of a recording that cannot be replayed. */
    private ReplayResult readWithoutReplay(long untilNanos, long startNanos) throws IOException {
        RecordedView view = new RecordedView();
        long atNanos = 0;
        for (RecordingEntry.Handled next;
                breakpoint == null && (next = recording.next()) != null && next.nowNanos() <= untilNanos; ) {
            atNanos = next.nowNanos();
            inputCounts.merge(next.input().getClass().getSimpleName(), 1L, Long::sum);
            String effects = next.result().effects().length + " effects";
            list(atNanos, recording.inputIndex(), "<- " + Replay.describe(next.input()) + "; " + effects);
            for (MembershipEvent event : recording.membershipEvents()) {
                view.add(event);
                onEvent(event, recording.inputIndex(), atNanos, view::why);
            }
        }
        return result((System.nanoTime() - startNanos) / 1e6, atNanos, view.members());
    }

    private void step() throws IOException {
        Input input = replay.step();
        if (input == null) return;
        inputCounts.merge(input.getClass().getSimpleName(), 1L, Long::sum);
        list("<- " + Replay.describe(input));
        for (Effect effect : replay.effects()) {
            effectCounts.merge(effect.getClass().getSimpleName(), 1L, Long::sum);
            if (effect instanceof Effect.Publish(Event event))
                onEvent(event, replay.inputs() - 1, replay.nowNanos(), machine.membership()::why);
            else list("-> " + Replay.describe(effect));
        }
        if (replay.thrown() != null) list(" ! threw " + replay.thrown());
    }

    /** Counts and lists an event, and sets the breakpoint if it is the first that matches. */
    private void onEvent(Event event, long input, long atNanos, Function<String, List<Evidence>> evidenceOn) {
        eventCounts.merge(EventNames.name(event), 1L, Long::sum);
        list(atNanos, input, " * " + EventNames.describe(event));
        if (breakAt == null || breakpoint != null || !EventNames.matches(breakAt, event)) return;
        String subject = EventNames.subject(event);
        List<Evidence> why = subject == null ? List.of() : evidenceOn.apply(subject);
        breakpoint = new ReplayResult.Breakpoint(
                input,
                seconds(atNanos),
                EventNames.name(event),
                EventNames.describe(event),
                why.stream().map(Evidence::describe).toList());
    }

    private void list(String text) {
        list(replay.nowNanos(), replay.inputs() - 1, text);
    }

    private void list(long atNanos, long input, String text) {
        if (listing != null) listing.accept(String.format(Locale.ROOT, "%12.6f #%-6d %s", atNanos / 1e9, input, text));
    }

    private ReplayResult result(double wallMillis, long atNanos, List<ReplayResult.MemberRow> members) {
        return new ReplayResult(
                recording.folder().toString(),
                settings.name(),
                settings.cluster(),
                settings.generation(),
                Instant.ofEpochMilli(recording.header().startEpochMillis()).toString(),
                Long.toString(recording.header().seed()),
                switch (replay.state()) {
                    case RUNNING -> "stopped";
                    case SAME -> breakpoint == null ? "same" : "stopped";
                    case DIFFERENT -> "different";
                    case INCOMPLETE -> "incomplete";
                },
                replay.inputs(),
                seconds(atNanos),
                Math.round(wallMillis * 10) / 10.0,
                difference(replay.divergence()),
                replay.incompleteReason(),
                breakpoint,
                inputCounts,
                effectCounts,
                eventCounts,
                recording.tornBytes(),
                recording.closedCleanly(),
                members);
    }

    private static ReplayResult.@Nullable Difference difference(@Nullable Divergence divergence) {
        if (divergence == null) return null;
        return new ReplayResult.Difference(
                divergence.input(),
                seconds(divergence.atNanos()),
                divergence.location(),
                divergence.inputDescription(),
                divergence.detail());
    }

    private List<ReplayResult.MemberRow> members() {
        return machine.membership().members().stream()
                .map(member -> memberRow(member, machine.membership().why(member.name())))
                .sorted(Comparator.comparing(ReplayResult.MemberRow::name))
                .toList();
    }

    static ReplayResult.MemberRow memberRow(Member member, List<Evidence> why) {
        return new ReplayResult.MemberRow(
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
