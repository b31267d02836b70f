package dev.grapevine.serf;

import dev.grapevine.coordinates.Coordinate;
import dev.grapevine.core.Command;
import dev.grapevine.serf.types.Bytes;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A command for a {@link SerfMachine}. Each command completes exactly once, either with the result type named in its
 * Javadoc or with the error message that Serf would return.
 */
public sealed interface SerfCommand extends Command {
    /** The result of a command that returns no value. */
    enum Done {
        /** The command succeeded. */
        DONE
    }

    /**
     * Joins a cluster. Returns {@link Joined} if at least one target was reached, and fails otherwise.
     *
     * @param targets {@code host}, {@code host:port} or {@code name/host:port}
     * @param ignoreOld whether to ignore user events from before the join
     */
    record Join(List<String> targets, boolean ignoreOld) implements SerfCommand {}

    /** The number of addresses reached, and the errors for the others. */
    record Joined(int reached, List<String> failures) {}

    /**
     * Leaves gracefully. Returns {@link Done} after the leave has been broadcast and the propagation delay has passed.
     * The machine answers probes until then and is silent afterwards.
     */
    record Leave() implements SerfCommand {}

    /**
     * Marks a failed member as left. Returns {@link Done}, even for an unknown name.
     *
     * @param prune whether to also remove the member from the list
     */
    record ForceLeave(String node, boolean prune) implements SerfCommand {}

    /**
     * Replaces the local tags. Returns {@link Done} once the change has been broadcast or the broadcast has timed out.
     * Fails if the encoded tags exceed 512 bytes.
     */
    record SetTags(Map<String, String> tags) implements SerfCommand {}

    /**
     * Broadcasts a user event. Returns its Lamport time as a {@link Long}, or fails if it is too large.
     *
     * @param coalesce whether receivers may keep only the newest event with this name
     */
    record SendUserEvent(String name, @Nullable Bytes payload, boolean coalesce) implements SerfCommand {}

    /**
     * Broadcasts a query. Returns {@link QueryStarted} immediately; acks and responses follow as events until {@link
     * SerfEvent.QueryDone}.
     *
     * @param filterNodes the nodes that should respond; empty for all
     * @param filterTags RE2 expressions that a node's tags must match; empty for all
     * @param relayFactor the number of copies of each response relayed through other members, {@code 0..255}
     * @param timeoutNanos how long to collect responses; {@code 0} for a default based on the cluster size
     * @param id the {@link QueryKey} id: a positive random 31-bit number, or 0 to let the machine choose
     */
    record Query(
            String name,
            @Nullable Bytes payload,
            List<String> filterNodes,
            Map<String, String> filterTags,
            boolean requestAck,
            int relayFactor,
            long timeoutNanos,
            long id)
            implements SerfCommand {
        /** Creates a query whose id the machine chooses. */
        public Query(
                String name,
                @Nullable Bytes payload,
                List<String> nodes,
                Map<String, String> tags,
                boolean requestAck,
                int relayFactor,
                long timeoutNanos) {
            this(name, payload, nodes, tags, requestAck, relayFactor, timeoutNanos, 0);
        }

        public Query withId(long id) {
            return new Query(name, payload, filterNodes, filterTags, requestAck, relayFactor, timeoutNanos, id);
        }

        /** Returns an unfiltered query without acks and with the default timeout. */
        public static Query toAll(String name, @Nullable Bytes payload) {
            return new Query(name, payload, List.of(), Map.of(), false, 0, 0);
        }
    }

    /**
     * The query has been sent.
     *
     * @param deadlineNanos the time of {@link SerfEvent.QueryDone}, in nanoseconds since the machine started
     */
    record QueryStarted(QueryKey key, long deadlineNanos) {}

    /**
     * Responds to a {@link SerfEvent.QueryReceived}. Returns {@link Done}, or fails if the response is too large, late
     * or a duplicate.
     */
    record Respond(QueryKey key, @Nullable Bytes payload) implements SerfCommand {}

    /** Adds a key to every node's keyring. Returns {@link KeyResult}. */
    record InstallKey(Bytes key) implements SerfCommand {}

    /** Makes a key the primary key on every node. Returns {@link KeyResult}. */
    record UseKey(Bytes key) implements SerfCommand {}

    /** Removes a key from every node's keyring. Returns {@link KeyResult}. */
    record RemoveKey(Bytes key) implements SerfCommand {}

    /** Lists the keys of every node. Returns {@link KeyResult}. */
    record ListKeys() implements SerfCommand {}

    /**
     * The aggregated responses to a key command.
     *
     * @param messages errors and warnings by node
     * @param numNodes the number of members queried
     * @param numErr the number that reported an error
     * @param numResp the number that responded
     * @param keys the number of nodes that have each key (base64)
     * @param error Serf's error summary; null if all nodes succeeded
     */
    record KeyResult(
            Map<String, String> messages,
            int numNodes,
            int numErr,
            int numResp,
            Map<String, Integer> keys,
            @Nullable String error) {}

    /**
     * Reports the outcome of persisting the keyring after {@link SerfEvent.KeyringChanged}. Returns {@link Done}.
     *
     * @param change the sequence number from the event
     * @param error the write error; null on success
     */
    record KeyringStored(long change, @Nullable String error) implements SerfCommand {}

    /** Returns a {@code List<SerfMember>}, including the local node, in order of discovery. */
    record Members() implements SerfCommand {}

    /** Returns {@link SerfStats}. */
    record Stats() implements SerfCommand {}

    /** Returns {@link CoordinateResult}. */
    record GetCoordinate(String node) implements SerfCommand {}

    /** A node's coordinate; null if unknown. */
    record CoordinateResult(@Nullable Coordinate coordinate) {}
}
