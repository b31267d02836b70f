package dev.grapevine.examples.dynamo;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * The state of one key (Almeida et al., "Scalable and Accurate Causality Tracking for Eventually Consistent Stores",
 * DAIS 2014). A version vector alone cannot tell apart two concurrent writes through the same node; a dot on each can.
 *
 * @param history every write that this state knows of; a client passes it back as the context of its next write
 * @param siblings the writes in the history that no other has replaced, sorted so that equal states have equal hashes
 */
record DottedVersionVectorSet(VersionVector history, List<Sibling> siblings) {
    static final DottedVersionVectorSet EMPTY = new DottedVersionVectorSet(VersionVector.EMPTY, List.of());

    record Sibling(Dot dot, Value value) {}

    DottedVersionVectorSet {
        siblings = siblings.stream()
                .distinct()
                .sorted(Comparator.comparing(Sibling::dot))
                .toList();
    }

    /** Adds a write that replaces exactly what its client had read. This state must know all of the actor's writes. */
    DottedVersionVectorSet write(String actor, VersionVector context, Value value) {
        VersionVector known = history.union(context);
        Dot dot = known.next(actor);
        List<Sibling> next = new ArrayList<>(siblings);
        next.removeIf(sibling -> context.contains(sibling.dot()));
        next.add(new Sibling(dot, value));
        return new DottedVersionVectorSet(known.with(dot), next);
    }

    /** Commutative, associative and idempotent, so replicas may exchange states in any order and any number of times. */
    DottedVersionVectorSet merge(DottedVersionVectorSet other) {
        List<Sibling> next = new ArrayList<>();
        for (Sibling sibling : siblings) if (!other.hasReplaced(sibling)) next.add(sibling);
        for (Sibling sibling : other.siblings) if (!hasReplaced(sibling)) next.add(sibling);
        return new DottedVersionVectorSet(history.union(other.history), next);
    }

    private boolean hasReplaced(Sibling sibling) {
        return history.contains(sibling.dot()) && !siblings.contains(sibling);
    }
}
