package dev.grapevine.state;

import dev.grapevine.wire.Fields;
import dev.grapevine.wire.MalformedPacketException;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One step of the cluster's history: what has been written and what has ended since the checkpoints before it. It is the
 * value of a hidden entry, and so is replicated and persisted like any other.
 *
 * <p>A replica has <em>passed</em> a checkpoint when it has passed its parents and completed its versions. From then on it
 * holds no value that had been deleted by that time, so the others need not remember those deletes on its account.
 *
 * @param id above those of the parents; see {@link Horizon}
 * @param wallMillis when it was made, by the {@link MajorityClock}
 * @param parents several if the members were apart, and made checkpoints of their own
 * @param completed the origins that have advanced, with their versions. The others are repeated in time, so that the
 *     checkpoints which a newcomer finds list all the state
 * @param retired likewise those that have ended, and whose values are all overwritten
 * @param gaps those that have ended, and of which some updates are missing, each with its {@link OriginLog#gapDigest}.
 *     A member that is away may have them, so a gap is closed only when the checkpoint is forgotten
 * @param deletes those in LWW maps that it takes over from their entries
 */
record Checkpoint(
        long id,
        long cluster,
        long wallMillis,
        List<Long> parents,
        VersionVector completed,
        VersionVector retired,
        VersionVector gaps,
        PackedDeletes deletes) {
    /** No collection has this type. */
    static final String NAMESPACE = "h";

    static boolean isKey(StateKey key) {
        return key.namespace().equals(NAMESPACE);
    }

    StateKey key() {
        return StateKey.shared(NAMESPACE, Long.toHexString(id));
    }

    /** Returns the horizon of a replica that has forgotten this checkpoint and all before it. */
    Horizon asHorizon() {
        return new Horizon(cluster, id, wallMillis);
    }

    boolean lists(Origin origin) {
        return completed.get(origin) > 0 || retired.get(origin) > 0;
    }

    Value toValue() {
        Fields out = Fields.growingWriter();
        asHorizon().visitFields(out);
        visitIds(parents, out);
        completed.visitFields(out);
        retired.visitFields(out);
        gaps.visitFields(out);
        deletes.write(out);
        return Value.of(out.toByteArray());
    }

    static List<Long> visitIds(List<Long> ids, Fields f) {
        return f.list(ids, Character.MAX_VALUE, 1, 0L, (id, fields) -> fields.varint(id.longValue()));
    }

    /** Decodes an entry; null if it has no value, or an invalid one from a peer. */
    static @Nullable Checkpoint of(StateKey key, Entry entry) {
        if (!entry.hasValue()) return null;
        try {
            ByteBuffer bytes = ByteBuffer.wrap(entry.latest().value().bytes());
            Fields in = Fields.reader(bytes);
            Horizon head = Horizon.NONE.visitFields(in);
            Checkpoint read = new Checkpoint(
                    head.checkpoint(),
                    head.cluster(),
                    head.wallMillis(),
                    visitIds(List.of(), in),
                    VersionVector.EMPTY.visitFields(in).filter(Origin::shared),
                    VersionVector.EMPTY.visitFields(in).filter(Origin::shared),
                    VersionVector.EMPTY.visitFields(in).filter(Origin::shared),
                    new PackedDeletes(bytes));
            return read.key().equals(key) && read.parents.stream().allMatch(parent -> parent < read.id) ? read : null;
        } catch (MalformedPacketException e) {
            return null;
        }
    }
}
