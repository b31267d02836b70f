package dev.grapevine.recording;

import dev.grapevine.core.Input;
import dev.grapevine.wire.Fields;

/** One record of a recording. */
public sealed interface RecordingEntry {
    /**
     * The first record of every segment.
     *
     * @param machine the kind of machine, needed to recreate it: {@code node} for {@link
     *     dev.grapevine.stack.NodeMachine}
     * @param name of the node
     * @param recording random id that all segments of a recording share
     * @param segment number of this segment, from 0
     * @param firstInput number of the first input in this segment
     * @param startEpochMillis the wall clock when the machine was created
     * @param seed of the machine's random generator, L64X128MixRandom
     * @param settings the machine's settings, see {@link EntryDecoder#settings}
     */
    record Header(
            String machine,
            String name,
            long recording,
            int segment,
            long firstInput,
            long startEpochMillis,
            long seed,
            byte[] settings)
            implements RecordingEntry {
        static final Header PROTOTYPE = new Header("", "", 0, 0, 0, 0, 0, new byte[0]);

        Header visitFields(Fields f) {
            return new Header(
                    f.string(machine, 0, ValueWriter.MAX_NAME),
                    f.string(name, 0, ValueWriter.MAX_NAME),
                    f.i64(recording),
                    f.varint(segment, 0, Integer.MAX_VALUE),
                    f.varint(firstInput),
                    f.varint(startEpochMillis),
                    f.i64(seed),
                    f.bytes(settings, EntryEncoder.MAX_BYTES));
        }
    }

    /**
     * An input and its result.
     *
     * @param nowNanos the machine's time
     */
    record Handled(long nowNanos, Input input, InputResult result) implements RecordingEntry {}

    /** {@code count} inputs are missing here, because the disk was slower than the node. */
    record Gap(long count) implements RecordingEntry {}

    /** The node was stopped normally after {@code inputs} inputs, so nothing is missing at the end. */
    record End(long inputs) implements RecordingEntry {}
}
