package dev.grapevine.serf.rpc;

import dev.grapevine.serf.msgpack.Signed;
import dev.grapevine.serf.msgpack.Unsigned;
import dev.grapevine.serf.types.Bytes;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The requests from a client to an agent. A nil list, map or payload is decoded as null, which means the same as empty
 * except for a payload.
 *
 * <p>Source: hashicorp/serf, cmd/serf/command/agent/ipc.go.
 */
public sealed interface RpcRequest {
    /** Must come first; the only version is 1. */
    record Handshake(@Signed long version) implements RpcRequest {}

    /** Sends the shared secret. */
    record Auth(String authKey) implements RpcRequest {
        @Override
        public String toString() {
            return "Auth";
        }
    }

    /** Sends a user event; {@code coalesce} lets receivers keep only the latest one with that name. */
    record Event(String name, @Nullable Bytes payload, boolean coalesce) implements RpcRequest {}

    /** Marks a failed member as left; {@code prune} also removes it from the list. */
    record ForceLeave(String node, boolean prune) implements RpcRequest {}

    /** Joins through any of {@code existing}; {@code replay} requests old user events too. */
    record Join(@Nullable List<String> existing, boolean replay) implements RpcRequest {}

    record Members() implements RpcRequest {}

    /**
     * Lists the members whose name, status and tags match regular expressions; an empty expression matches anything.
     */
    record MembersFiltered(@Nullable Map<String, String> tags, String status, String name) implements RpcRequest {}

    /** Changes the agent's own tags: deletes first, then sets. */
    record Tags(
            @Nullable Map<String, String> tags, @Nullable List<String> deleteTags) implements RpcRequest {}

    /** Streams the events that match a comma-separated filter. */
    record Stream(String type) implements RpcRequest {}

    /** Streams the log lines at or above a level. */
    record Monitor(String logLevel) implements RpcRequest {}

    /** Ends the stream or monitor that was started with the sequence number {@code stop}. */
    record Stop(long stop) implements RpcRequest {}

    /** Leaves the cluster and shuts the agent down. */
    record Leave() implements RpcRequest {}

    /**
     * Sends a query to the cluster.
     *
     * @param relayFactor {@code 0..255}
     * @param timeoutNanos {@code 0} for the default
     */
    record Query(
            @Nullable List<String> filterNodes,
            @Nullable Map<String, String> filterTags,
            boolean requestAck,
            @Unsigned(8) int relayFactor,
            @Signed long timeoutNanos,
            String name,
            @Nullable Bytes payload)
            implements RpcRequest {}

    /** Responds to a query received on a stream; {@code id} comes from its record. */
    record Respond(@Unsigned(32) long id, @Nullable Bytes payload) implements RpcRequest {}

    /** Adds a key (base64) to every member's keyring. */
    record InstallKey(String key) implements RpcRequest {}

    /** Makes an installed key (base64) the primary key on every member. */
    record UseKey(String key) implements RpcRequest {}

    /** Removes a key (base64) from every member. */
    record RemoveKey(String key) implements RpcRequest {}

    /** Lists the keys of all members. */
    record ListKeys() implements RpcRequest {}

    /** Returns the agent's statistics. */
    record Stats() implements RpcRequest {}

    /** Returns the last known network coordinate of a member. */
    record GetCoordinate(String node) implements RpcRequest {}
}
