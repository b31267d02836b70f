package dev.grapevine.bitcoin;

import static dev.grapevine.bitcoin.MalformedMessageException.message;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A transaction. The legacy serialization is version i32, inputs, outputs, lock time u32. With witnesses (BIP 144), the
 * bytes 00 01 follow the version, and a witness stack for each input follows the outputs.
 */
public final class Transaction {
    /** The total money supply, in satoshi. */
    public static final long MAX_MONEY = 2_100_000_000_000_000L;

    private static final int MAX_ITEMS = 0x200_0000;
    private static final int MAX_STRIPPED_BYTES = 1_000_000;

    /** A reference to an output of an earlier transaction. */
    public record Outpoint(Hash transaction, int index) implements Comparable<Outpoint> {
        /** Defines an arbitrary order, which keeps hash tables fast under hash flooding. */
        @Override
        public int compareTo(Outpoint other) {
            int order = transaction.compareTo(other.transaction);
            return order == 0 ? Integer.compare(index, other.index) : order;
        }

        boolean isNull() {
            return index == -1 && transaction.equals(Hash.ZERO);
        }
    }

    /** An output whose {@code value} is in satoshi. */
    public record Output(long value, byte[] script) {}

    private final byte[] bytes;
    private final int bodyEnd; // offset of the witnesses; 0 if there are none
    private final List<Outpoint> inputs;
    private final List<Output> outputs;
    private final int firstScriptBytes;
    private final byte @Nullable [] witnessReservedValue;
    private final Hash id;
    private final Hash witnessId;

    private Transaction(
            byte[] bytes,
            int bodyEnd,
            List<Outpoint> inputs,
            List<Output> outputs,
            int firstScriptBytes,
            byte @Nullable [] witnessReservedValue) {
        this.bytes = bytes;
        this.bodyEnd = bodyEnd;
        this.inputs = inputs;
        this.outputs = outputs;
        this.firstScriptBytes = firstScriptBytes;
        this.witnessReservedValue = witnessReservedValue;
        this.id = Hash.of(stripped());
        this.witnessId = bodyEnd == 0 ? id : Hash.of(bytes);
    }

    /**
     * Decodes a transaction.
     *
     * @throws IllegalArgumentException unless the bytes are exactly one transaction
     */
    public static Transaction of(byte[] bytes) {
        Reader in = new Reader(bytes);
        Transaction transaction = read(in);
        if (in.remaining() > 0) throw message(in.remaining() + " bytes follow the transaction");
        return transaction;
    }

    static Transaction read(Reader in) {
        int from = in.position();
        in.skip(4);
        boolean hasWitnesses = in.peek(0) == 0 && in.peek(1) == 1;
        if (hasWitnesses) in.skip(2);
        int count = in.count(MAX_ITEMS, 41);
        if (count == 0) throw message("a transaction without inputs");
        List<Outpoint> inputs = new ArrayList<>(count);
        int firstScriptBytes = 0;
        for (int i = 0; i < count; i++) {
            inputs.add(new Outpoint(in.hash(), in.i32()));
            int scriptBytes = in.count(MAX_ITEMS, 1);
            if (i == 0) firstScriptBytes = scriptBytes;
            in.skip(scriptBytes + 4L);
        }
        List<Output> outputs =
                in.list(MAX_ITEMS, 9, reader -> new Output(reader.i64(), reader.bytes(reader.count(MAX_ITEMS, 1))));
        int bodyEnd = hasWitnesses ? in.position() - from : 0;
        byte[] witnessReservedValue = null;
        boolean empty = true;
        for (int i = 0; hasWitnesses && i < count; i++)
            for (int items = in.count(MAX_ITEMS, 1), item = 0; item < items; item++) {
                byte[] first = in.bytes(in.count(MAX_ITEMS, 1));
                if (i == 0 && items == 1 && first.length == 32) witnessReservedValue = first;
                empty = false;
            }
        if (hasWitnesses && empty) throw message("a transaction whose witnesses are all empty");
        in.skip(4);
        return new Transaction(in.since(from), bodyEnd, inputs, outputs, firstScriptBytes, witnessReservedValue);
    }

    /** Returns the serialization with witnesses. */
    public byte[] bytes() {
        return bytes.clone();
    }

    /** Returns the legacy serialization, without witnesses. */
    public byte[] stripped() {
        if (bodyEnd == 0) return bytes();
        return new Writer()
                .bytes(bytes, 0, 4)
                .bytes(bytes, 6, bodyEnd - 6)
                .bytes(bytes, bytes.length - 4, 4)
                .toBytes();
    }

    void write(Writer out, boolean witnesses) {
        out.bytes(witnesses ? bytes : stripped());
    }

    /** Returns the txid, the hash of the legacy serialization. */
    public Hash id() {
        return id;
    }

    /** Returns the wtxid, the hash including witnesses. Equal to {@link #id} if there are none. */
    public Hash witnessId() {
        return witnessId;
    }

    public List<Outpoint> inputs() {
        return inputs;
    }

    public List<Output> outputs() {
        return outputs;
    }

    /** Returns the size including witnesses. */
    public int sizeBytes() {
        return bytes.length;
    }

    private int strippedBytes() {
        return bodyEnd == 0 ? bytes.length : bodyEnd + 2;
    }

    /** Returns the virtual size, on which fees are based: witness bytes count a quarter (BIP 141). */
    public int virtualBytes() {
        return (weight() + 3) / 4;
    }

    int weight() {
        return 3 * strippedBytes() + bytes.length;
    }

    /** Returns whether this is a coinbase transaction. */
    public boolean isCoinbase() {
        return inputs.size() == 1 && inputs.getFirst().isNull();
    }

    /** Returns the witness reserved value of a coinbase, or null if there is none. */
    byte @Nullable [] witnessReservedValue() {
        return witnessReservedValue;
    }

    /** Runs the context-free checks. Returns why the transaction is invalid, or null. */
    public @Nullable String validate() {
        if (outputs.isEmpty()) return "no outputs";
        if (strippedBytes() > MAX_STRIPPED_BYTES) return "larger than a block";
        long sum = 0;
        for (Output output : outputs) {
            if (output.value < 0 || output.value > MAX_MONEY) return "an output of " + output.value + " satoshi";
            sum += output.value;
            if (sum > MAX_MONEY) return "total output exceeds the money supply";
        }
        if (isCoinbase())
            return firstScriptBytes < 2 || firstScriptBytes > 100
                    ? "a coinbase script of " + firstScriptBytes + " bytes"
                    : null;
        Set<Outpoint> spent = new HashSet<>();
        for (Outpoint input : inputs) {
            if (input.isNull()) return "null outpoint";
            if (!spent.add(input)) return "duplicate input";
        }
        return null;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Transaction transaction && witnessId.equals(transaction.witnessId);
    }

    @Override
    public int hashCode() {
        return witnessId.hashCode();
    }

    @Override
    public String toString() {
        return "transaction " + id;
    }
}
