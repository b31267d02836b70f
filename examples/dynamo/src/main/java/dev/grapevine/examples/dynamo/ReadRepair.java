package dev.grapevine.examples.dynamo;

import java.util.Map;

/** Brings up to date the homes that a read has shown to be stale, after the client has its answer (section 5). */
record ReadRepair(Peers peers) {
    /** Does not wait for the outcome: if a repair fails, anti-entropy makes up for it. */
    void repair(String key, PreferenceList nodes, Map<String, DottedVersionVectorSet> responses) {
        DottedVersionVectorSet latest =
                responses.values().stream().reduce(DottedVersionVectorSet.EMPTY, DottedVersionVectorSet::merge);
        responses.forEach((node, versions) -> {
            if (nodes.homes().contains(node) && !versions.equals(latest)) peers.merge(node, key, latest);
        });
    }
}
