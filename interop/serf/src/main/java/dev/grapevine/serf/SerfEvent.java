package dev.grapevine.serf;

import dev.grapevine.core.Event;
import dev.grapevine.membership.Evidence;
import dev.grapevine.serf.memberlist.NodeAddress;
import dev.grapevine.serf.msgpack.Bytes;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** An event that a {@link SerfMachine} reports to its application. */
public sealed interface SerfEvent extends Event {
    /** The kinds of member events, with the reference's names. */
    enum Change {
        JOIN,
        LEAVE,
        FAILED,
        UPDATE,
        REAP;

        /** The kind as the reference's log writes it: {@code Join}. */
        String title() {
            return name().charAt(0) + name().substring(1).toLowerCase(Locale.ROOT);
        }

        /** The name used on the RPC port and for event handlers. */
        public String word() {
            return "member-" + name().toLowerCase(Locale.ROOT);
        }
    }

    record Changed(SerfMember member, Evidence evidence) {}

    /** Members changed. The settings say whether changes are gathered. */
    record MembersChanged(Change change, List<Changed> members) implements SerfEvent {}

    /** A user event, ours included. Events are gathered if the sender allows it and the settings say so. */
    record UserEventReceived(
            long lTime, String name, @Nullable Bytes payload, boolean coalesce) implements SerfEvent {
        /** The payload read as UTF-8; empty if there is none. */
        public String text() {
            return payload == null ? "" : payload.text();
        }
    }

    /**
     * A query that passed its filters, ours included. {@link SerfCommand.Respond} answers it.
     *
     * @param sourceNode the node that asks; empty if that is an old peer
     * @param deadlineNanos when an answer comes too late, nanoseconds since this machine was started
     */
    record QueryReceived(
            QueryKey key, String name, @Nullable Bytes payload, String sourceNode, long deadlineNanos)
            implements SerfEvent {
        /** The payload read as UTF-8; empty if there is none. */
        public String text() {
            return payload == null ? "" : payload.text();
        }
    }

    /** A node received our query. */
    record QueryAcked(QueryKey key, String from) implements SerfEvent {}

    /** A node answered our query. */
    record QueryAnswered(
            QueryKey key, String from, @Nullable Bytes payload) implements SerfEvent {}

    /** Our query's time is over. No more events about it follow. */
    record QueryDone(QueryKey key) implements SerfEvent {}

    /** A line for the snapshot file; see {@link Snapshot}. */
    record SnapshotLine(String line) implements SerfEvent {}

    /**
     * The keyring changed.
     *
     * @param change the number to name in {@link SerfCommand.KeyringStored}
     * @param keys all keys, primary first
     */
    record KeyringChanged(long change, List<Bytes> keys) implements SerfEvent {}

    /** A node is suspected of being dead. */
    record Suspected(String node, Evidence evidence) implements SerfEvent {}

    /** A suspected node refuted the suspicion. */
    record Refuted(String node, Evidence evidence) implements SerfEvent {}

    /** Two addresses claim one name. {@code ours} says whether it is our name. */
    record NameConflict(String node, NodeAddress known, NodeAddress claimed, boolean ours) implements SerfEvent {}

    /**
     * The vote about our name is over.
     *
     * @param matching answers that name our address
     * @param responses all answers
     * @param kept whether the name stays ours
     */
    record ConflictResolved(int matching, int responses, boolean kept) implements SerfEvent {}

    /**
     * Another address holds our name. This node stays quiet and tries again.
     *
     * @param holder the address that the other members know
     * @param waitingFor what has to happen, in words
     */
    record WaitingForName(NodeAddress holder, String waitingFor) implements SerfEvent {}

    /** The name is ours again. */
    record NameRegained() implements SerfEvent {}

    /** We know other members, but none is alive. Join attempts never end. */
    record Isolated(int knownOthers) implements SerfEvent {}

    /** Another member is alive again. */
    record Reconnected(String node) implements SerfEvent {}

    /** The level of a {@link Notice}, with the names of the reference's log. */
    enum Severity {
        DEBUG,
        INFO,
        WARN,
        ERR
    }

    /** Something worth a line in a log: {@code [WARN] memberlist: text}. */
    record Notice(Severity severity, String source, String text) implements SerfEvent {}
}
