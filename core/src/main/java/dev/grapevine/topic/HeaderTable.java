package dev.grapevine.topic;

import dev.grapevine.wire.Fields;
import dev.grapevine.wire.Headers;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * The {@link Headers} of the messages of one {@link Run} in one array, which is empty if none has any. It holds the number of
 * messages with headers; for each of them, in order, its index in the run and the offset of its headers in the array; and
 * then those headers. Each number takes two bytes, so a message's headers are found by binary search.
 *
 * @param bytes from position 0
 */
record HeaderTable(ByteBuffer bytes) {
    /** The encoded headers of the message with this index. */
    record Row(int index, byte[] headers) {}

    private static final int COUNT_BYTES = 2;
    private static final int ROW_BYTES = 4;

    /** The most that a row takes besides its headers. */
    static final int MAX_OVERHEAD_BYTES = COUNT_BYTES + ROW_BYTES;

    /** Packs rows that fit {@link Messages#MAX_BATCH_BYTES}. */
    static byte[] encode(List<Row> rows) {
        int offset = COUNT_BYTES + ROW_BYTES * rows.size();
        ByteBuffer out = ByteBuffer.allocate(
                offset + rows.stream().mapToInt(row -> row.headers.length).sum());
        out.putChar((char) rows.size());
        for (Row row : rows) {
            out.putChar((char) row.index).putChar((char) offset).put(offset, row.headers);
            offset += row.headers.length;
        }
        return out.array();
    }

    /** Returns the encoded headers of a message. */
    byte[] find(int index) {
        for (int low = 0, high = rows(); low < high; ) {
            int row = (low + high) >>> 1;
            if (index(row) < index) low = row + 1;
            else if (index(row) > index) high = row;
            else {
                byte[] headers = new byte[offset(row + 1) - offset(row)];
                bytes.get(offset(row), headers);
                return headers;
            }
        }
        return Headers.NONE;
    }

    /** Checks a table from the network, for a run of so many messages. */
    void check(int messages, Fields f) {
        f.check(bytes.limit() >= COUNT_BYTES);
        int start = COUNT_BYTES + ROW_BYTES * rows();
        f.check(start <= bytes.limit() && offset(0) == start);
        for (int row = 0; row < rows(); row++) {
            int end = offset(row + 1);
            f.check(index(row) < messages && (row == 0 || index(row - 1) < index(row)));
            f.check(start < end && end <= bytes.limit());
            Headers.check(bytes.slice(start, end - start), f);
            start = end;
        }
    }

    private int rows() {
        return bytes.getChar(0);
    }

    private int index(int row) {
        return bytes.getChar(COUNT_BYTES + ROW_BYTES * row);
    }

    private int offset(int row) {
        return row == rows() ? bytes.limit() : bytes.getChar(COUNT_BYTES + ROW_BYTES * row + Character.BYTES);
    }
}
