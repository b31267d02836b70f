package dev.grapevine.sim.replay;

import dev.grapevine.core.Address;
import dev.grapevine.core.Command;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Event;
import dev.grapevine.core.Input;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.membership.Status;
import dev.grapevine.membership.Tags;
import dev.grapevine.recording.ContentHash;
import dev.grapevine.recording.KeyFinder;
import dev.grapevine.recording.RecordingEntry;
import dev.grapevine.rumor.Rumor;
import dev.grapevine.sim.Traffic;
import dev.grapevine.stack.NodeMachine;
import dev.grapevine.stack.NodeSettings;
import dev.grapevine.swim.MemberCommand;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The result of replaying one node: what it sent, received and published, timed by its own clock. */
final class NodeLog {
    /** A datagram that was sent to {@code peer} or received from it. */
    record Datagram(long hash, Address peer, long atNanos) {}

    /** An event that the node published. */
    record Published(long atNanos, Event event) {}

    final Path folder;
    final NodeSettings settings;
    final long startEpochMillis;
    final List<Datagram> sent = new ArrayList<>();
    final List<Datagram> received = new ArrayList<>();
    final List<Published> published = new ArrayList<>();
    /** Start and length of each pause of the machine. */
    final List<long[]> pauses = new ArrayList<>();
    /** Whether the node left gracefully. */
    boolean left;
    /** Including IP, UDP and TCP headers. */
    long bytesSent;

    final Replay.State state;
    final String problem;
    final long endNanos;
    final boolean closedCleanly;
    private final boolean replayed;
    private final KeyFinder keys;

    /** Replays the recording in {@code folder}. */
    NodeLog(Path folder, KeyFinder keys) throws IOException {
        this.folder = folder;
        this.keys = keys;
        Recording recording = Recording.open(folder, keys);
        settings = NodeReplay.settings(recording.header(), recording.keys());
        startEpochMillis = recording.header().startEpochMillis();
        Replay replay = new Replay(recording, NodeReplay.machine(recording.header(), recording.keys()));
        replayed = recording.canBeReplayed();
        for (Input input; (input = replay.step()) != null; ) {
            long now = replay.nowNanos();
            if (input instanceof Input.Datagram(Address from, ByteBuffer packet))
                received.add(new Datagram(ContentHash.of(packet), from, now));
            if (input instanceof Input.Paused(long lostNanos)) pauses.add(new long[] {now - lostNanos, lostNanos});
            left |= input instanceof Input.CommandReceived(long id, Command command)
                    && command instanceof MemberCommand.Leave;
            for (Effect effect : replay.effects()) {
                bytesSent += Traffic.sentBytes(effect);
                if (effect instanceof Effect.SendDatagram(Address to, ByteBuffer packet))
                    sent.add(new Datagram(ContentHash.of(packet), to, now));
                if (effect instanceof Effect.Publish(Event event)
                        && (event instanceof MemberChanged || event instanceof Rumor))
                    published.add(new Published(now, event));
            }
        }
        state = replay.state();
        endNanos = replayed ? replay.nowNanos() : readEvents(recording);
        closedCleanly = recording.closedCleanly();
        Divergence divergence = replay.divergence();
        String incompleteReason = replay.incompleteReason();
        problem = divergence != null
                ? "differs at input " + divergence.input() + ": " + divergence.detail()
                : incompleteReason == null ? "" : incompleteReason;
    }

    /** Reads the events in a recording that cannot be replayed. Returns the time of its last input. */
    private long readEvents(Recording recording) throws IOException {
        long last = 0;
        for (RecordingEntry.Handled next; (next = recording.next()) != null; last = next.nowNanos())
            for (MembershipEvent event : recording.membershipEvents())
                if (event instanceof MemberChanged) published.add(new Published(next.nowNanos(), event));
        return last;
    }

    /**
     * Returns the node's membership view at a local time, from the replayed machine or else from the recorded events.
     */
    Map<String, Member> membersAt(long atNanos) throws IOException {
        Map<String, Member> members = new TreeMap<>();
        if (replayed) {
            Recording recording = Recording.open(folder, keys);
            NodeMachine machine = NodeReplay.machine(recording.header(), keys);
            new Replay(recording, machine).runUntil(atNanos);
            for (Member member : machine.membership().members()) members.put(member.name(), member);
            return members;
        }
        // A node records no events about itself, so start from its initial state.
        members.put(
                name(),
                new Member(name(), settings.generation(), 0, Status.ALIVE, settings.address(), Tags.NONE, 1, 1));
        for (Published entry : published)
            if (entry.atNanos <= atNanos && entry.event instanceof MemberChanged change) {
                if (change.kind() == MembershipEvent.Kind.REAPED)
                    members.remove(change.member().name());
                else members.put(change.member().name(), change.member());
            }
        return members;
    }

    String name() {
        return settings.name();
    }
}
