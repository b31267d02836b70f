package dev.grapevine.examples.dynamo;

import dev.grapevine.Grapevine;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionException;

/** Executes a client's reads and writes (section 4.5). Every node does so for every key. The methods block. */
final class Coordinator {
    private final Grapevine node;
    private final Replication replication;
    private final Partitioning partitioning;
    private final Peers peers;
    private final ReadRepair readRepair;

    Coordinator(Grapevine node, Replication replication, Partitioning partitioning, Peers peers) {
        this.node = node;
        this.replication = replication;
        this.partitioning = partitioning;
        this.peers = peers;
        this.readRepair = new ReadRepair(peers);
    }

    PreferenceList preferenceList(String key) {
        return partitioning.ofKey(key);
    }

    /** Returns what the first R nodes to answer know together. */
    DottedVersionVectorSet get(String key) {
        PreferenceList nodes = preferenceList(key);
        SloppyQuorum<DottedVersionVectorSet> quorum =
                new SloppyQuorum<>(node, nodes.healthy(), replication.n(), replication.r(), to -> peers.read(to, key));
        quorum.finished().thenAccept(responses -> readRepair.repair(key, nodes, responses));
        return quorum.await().values().stream().reduce(DottedVersionVectorSet.EMPTY, DottedVersionVectorSet::merge);
    }

    /**
     * Writes a value. One replica gives it a dot, and then that replica's state goes to all.
     *
     * @param context the history of the read that the value is based on; empty if there was none
     * @return the W nodes that have acknowledged it
     */
    Set<String> put(String key, VersionVector context, Value value) {
        List<String> nodes = preferenceList(key).healthy();
        DottedVersionVectorSet versions = writeToOne(nodes, key, context, value);
        return new SloppyQuorum<>(node, nodes, replication.n(), replication.w(), to -> peers.merge(to, key, versions))
                .await()
                .keySet();
    }

    /**
     * A write that got no answer is not sent to another node: with two dots it would be its own sibling. So that a node
     * that has just failed does not fail the write, each has to answer a ping first.
     */
    private DottedVersionVectorSet writeToOne(List<String> nodes, String key, VersionVector context, Value value) {
        List<String> failures = new ArrayList<>();
        for (String candidate : nodes) {
            if (!peers.responds(candidate)) {
                failures.add(candidate + " does not respond");
                continue;
            }
            try {
                Peers.Written written =
                        peers.write(candidate, key, context, value).join();
                if (written.outcome() == Peers.Outcome.STORED) return written.versions();
                if (written.outcome() == Peers.Outcome.TOO_MANY_SIBLINGS) throw new TooManySiblingsException(key);
                failures.add(candidate + " cannot write to its disk");
            } catch (CompletionException e) {
                throw new UnavailableException(Peers.reason(e));
            }
        }
        throw new UnavailableException("no node took the write: " + failures);
    }
}
