package dev.grapevine.serf;

import dev.grapevine.core.Event;
import dev.grapevine.membership.Evidence;
import dev.grapevine.serf.types.Bytes;
import dev.grapevine.serf.types.NodeAddress;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** An event that a {@link SerfMachine} publishes to the application. */
public sealed interface SerfEvent extends Event {
    /** The member event types, named as in Serf. */
    enum MemberEventType {
        JOIN,
        LEAVE,
        FAILED,
        UPDATE,
        REAP;

        /** Returns the name used in Serf's log, such as {@code Join}. */
        String logName() {
            return name().charAt(0) + name().substring(1).toLowerCase(Locale.ROOT);
        }

        /** Returns the name used by the RPC protocol and event handlers, such as {@code member-join}. */
        public String wireName() {
            return "member-" + name().toLowerCase(Locale.ROOT);
        }
    }

    record MemberChange(SerfMember member, Evidence evidence) {}

    /** One or more members changed. Changes are coalesced if the settings enable it. */
    record MembersChanged(MemberEventType change, List<MemberChange> members) implements SerfEvent {}

    /** A user event, possibly sent by the local node. Coalesced if both the sender and the settings allow it. */
    record UserEventReceived(
            long lTime, String name, @Nullable Bytes payload, boolean coalesce) implements SerfEvent {
        /** Returns the payload as UTF-8, or an empty string if there is none. */
        public String asString() {
            return payload == null ? "" : payload.asString();
        }
    }

    /**
     * A query whose filters match, possibly sent by the local node. Respond with {@link SerfCommand.Respond}.
     *
     * @param sourceNode the sender; empty for older peers
     * @param deadlineNanos the response deadline, in nanoseconds since the machine started
     */
    record QueryReceived(
            QueryKey key, String name, @Nullable Bytes payload, String sourceNode, long deadlineNanos)
            implements SerfEvent {
        /** Returns the payload as UTF-8, or an empty string if there is none. */
        public String asString() {
            return payload == null ? "" : payload.asString();
        }
    }

    /** A node acknowledged our query. */
    record QueryAcked(QueryKey key, String from) implements SerfEvent {}

    /** A node responded to our query. */
    record QueryResponseReceived(
            QueryKey key, String from, @Nullable Bytes payload) implements SerfEvent {}

    /** Our query reached its timeout. No more events follow for it. */
    record QueryDone(QueryKey key) implements SerfEvent {}

    /** A line for the snapshot file; see {@link Snapshot}. */
    record SnapshotLine(String line) implements SerfEvent {}

    /**
     * The keyring changed.
     *
     * @param change the sequence number to pass to {@link SerfCommand.KeyringStored}
     * @param keys all keys, primary first
     */
    record KeyringChanged(long change, List<Bytes> keys) implements SerfEvent {}

    /** A node is suspected of being dead. */
    record Suspected(String node, Evidence evidence) implements SerfEvent {}

    /** A suspected node refuted the suspicion. */
    record Refuted(String node, Evidence evidence) implements SerfEvent {}

    /** Two addresses claim the same name. {@code local} is true if it is the local node's name. */
    record NameConflict(String node, NodeAddress known, NodeAddress claimed, boolean local) implements SerfEvent {}

    /**
     * The vote on the local node's name has ended.
     *
     * @param matching the votes for our address
     * @param responses all votes
     * @param kept whether the local node keeps the name
     */
    record ConflictResolved(int matching, int responses, boolean kept) implements SerfEvent {}

    /**
     * Another address holds our name. The node stays passive and retries.
     *
     * @param holder the address that the other members have for the name
     * @param waitingFor a description of what must happen first
     */
    record WaitingForName(NodeAddress holder, String waitingFor) implements SerfEvent {}

    /** The local node holds its name again. */
    record NameRegained() implements SerfEvent {}

    /** Other members are known but none is alive. The node keeps trying to rejoin. */
    record Isolated(int knownOthers) implements SerfEvent {}

    /** Another member is alive again. */
    record Reconnected(String node) implements SerfEvent {}

    /** The level of a {@link LogMessage}, named as in Serf's log. */
    enum LogLevel {
        DEBUG,
        INFO,
        WARN,
        ERR
    }

    /** A log line: {@code [WARN] memberlist: message}. */
    record LogMessage(LogLevel level, String source, String message) implements SerfEvent {}
}
