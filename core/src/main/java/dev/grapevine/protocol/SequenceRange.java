package dev.grapevine.protocol;

import dev.grapevine.wire.Fields;

/** The sequence numbers {@code first..last} that a node has from one source. */
public record SequenceRange(long source, long first, long last) {
    /** Reads or writes this range. */
    public SequenceRange visitFields(Fields f) {
        long id = f.i64(source);
        long from = f.varint(first);
        return new SequenceRange(id, from, from + f.varint(last - first, 0, Long.MAX_VALUE - from));
    }
}
