package dev.grapevine.state;

import dev.grapevine.core.RejectionReason;
import java.util.List;

/** What became of one update of a {@link StateCommand.Batch}. */
public sealed interface WriteOutcome permits LocalWrite, WriteOutcome.Rejected {
    /** The update was not applied. */
    record Rejected(RejectionReason reason, String message) implements WriteOutcome {}

    /** The result of a batch: one outcome for each update, in order. */
    record All(List<WriteOutcome> outcomes) {}
}
