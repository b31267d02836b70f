package dev.grapevine.serf;

import dev.grapevine.coordinates.Coordinate;
import dev.grapevine.core.Command;
import dev.grapevine.serf.msgpack.Bytes;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A request of the application to a {@link SerfMachine}. The machine answers each command once, with the type that its
 * Javadoc names, or refuses it in the words of the reference agent.
 */
public sealed interface SerfCommand extends Command {
    /** The answer to a command without a result. */
    enum Done {
        /** The command succeeded. */
        DONE
    }

    /**
     * Joins a cluster. Answered with {@link Joined} if at least one target was reached, else refused.
     *
     * @param targets {@code host}, {@code host:port} or {@code name/host:port}
     * @param ignoreOld whether user events from before the join are dropped
     */
    record Join(List<String> targets, boolean ignoreOld) implements SerfCommand {}

    /** How many addresses were reached, and the errors of the others. */
    record Joined(int reached, List<String> failures) {}

    /**
     * Leaves for good. Answered with {@link Done} when the announcement has been sent and the propagation delay is
     * over. The machine answers probes until then and stays silent afterwards.
     */
    record Leave() implements SerfCommand {}

    /**
     * Declares that a failed member left. Answered with {@link Done}, also for an unknown name.
     *
     * @param prune whether the member is forgotten too
     */
    record ForceLeave(String node, boolean prune) implements SerfCommand {}

    /**
     * Replaces all our tags. Answered with {@link Done} once the change has been sent or the broadcast timeout is over;
     * refused if the tags would take more than 512 bytes.
     */
    record SetTags(Map<String, String> tags) implements SerfCommand {}

    /**
     * Sends a user event to all members. Answered with the event's Lamport time (a {@link Long}); refused if the event
     * is too large.
     *
     * @param coalesce whether receivers may keep only the newest event of this name
     */
    record SendUserEvent(String name, @Nullable Bytes payload, boolean coalesce) implements SerfCommand {}

    /**
     * Sends a query to all members. Answered at once with {@link QueryStarted}; acks and responses follow as events
     * until {@link SerfEvent.QueryDone}.
     *
     * @param filterNodes only these nodes answer; empty for all
     * @param filterTags only nodes whose tags match these regular expressions (RE2) answer; empty for all
     * @param relayFactor copies of each answer sent through other members, {@code 0..255}
     * @param timeoutNanos how long answers are collected, nanoseconds; {@code 0} for the default of the cluster's size
     * @param id for the {@link QueryKey}: a random number {@code > 0} of 31 bits, or 0 to have the machine draw one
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
        /** A query whose id the machine draws. */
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

        /** A query to all members, without acks, with the default timeout. */
        public static Query toAll(String name, @Nullable Bytes payload) {
            return new Query(name, payload, List.of(), Map.of(), false, 0, 0);
        }
    }

    /**
     * The query has been sent.
     *
     * @param deadlineNanos when {@link SerfEvent.QueryDone} follows, nanoseconds since this machine was started
     */
    record QueryStarted(QueryKey key, long deadlineNanos) {}

    /**
     * Answers a query that arrived as {@link SerfEvent.QueryReceived}. Answered with {@link Done}; refused when it is
     * too large, late, or the second one.
     */
    record Respond(QueryKey key, @Nullable Bytes payload) implements SerfCommand {}

    /** Adds a key to every node's ring. Answered with {@link KeyResult}. */
    record InstallKey(Bytes key) implements SerfCommand {}

    /** Makes every node encrypt with this key. Answered with {@link KeyResult}. */
    record UseKey(Bytes key) implements SerfCommand {}

    /** Removes a key from every node's ring. Answered with {@link KeyResult}. */
    record RemoveKey(Bytes key) implements SerfCommand {}

    /** Asks every node for its ring. Answered with {@link KeyResult}. */
    record ListKeys() implements SerfCommand {}

    /**
     * The nodes' answers to a key command.
     *
     * @param messages errors and notes of single nodes, by node
     * @param numNodes members asked
     * @param numErr how many failed
     * @param numResp how many answered
     * @param keys how many nodes have each key (base64)
     * @param error the reference's summary; null when all succeeded
     */
    record KeyResult(
            Map<String, String> messages,
            int numNodes,
            int numErr,
            int numResp,
            Map<String, Integer> keys,
            @Nullable String error) {}

    /**
     * Reports that the keyring of {@link SerfEvent.KeyringChanged} has been stored. Answered with {@link Done}.
     *
     * @param change the event's number
     * @param error why storing failed; null if it succeeded
     */
    record KeyringStored(long change, @Nullable String error) implements SerfCommand {}

    /** Answered with a {@code List<SerfMember>}, ourselves included, in the order in which they became known. */
    record Members() implements SerfCommand {}

    /** Answered with {@link SerfStats}. */
    record Stats() implements SerfCommand {}

    /** Answered with {@link Located}. */
    record GetCoordinate(String node) implements SerfCommand {}

    /** A node's coordinate; null if none is known. */
    record Located(@Nullable Coordinate coordinate) {}
}
