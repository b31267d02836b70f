package dev.grapevine.state;

import java.util.List;

/** What became of one update of a {@link StateCommand.Batch}. */
public sealed interface WriteOutcome permits LocalWrite, WriteOutcome.Rejected {
    /** The update was not applied; {@code reason} is the error message. */
    record Rejected(String reason) implements WriteOutcome {}

    /** The result of a batch: one outcome for each update, in order. */
    record All(List<WriteOutcome> outcomes) {}
}
