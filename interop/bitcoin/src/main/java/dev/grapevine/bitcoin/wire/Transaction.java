package dev.grapevine.bitcoin.wire;

import static dev.grapevine.bitcoin.wire.MalformedMessageException.message;

import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A payment. Legacy form: version i32, inputs, outputs, lock time u32. With witnesses (BIP 144) the bytes 00 01 follow the
 * version, and a list of witness items for each input follows the outputs.
 */
public final class Transaction {
    /** All money there will ever be, in satoshi. */
    public static final long MAX_MONEY = 2_100_000_000_000_000L;

    private static final int MAX_ITEMS = 0x200_0000;
    private static final int MAX_STRIPPED_BYTES = 1_000_000;

    /** An output of an earlier transaction. */
    public record Outpoint(Hash transaction, int index) implements Comparable<Outpoint> {
        /** Any order will do: it keeps hash tables fast when somebody chooses names with equal hash codes. */
        @Override
        public int compareTo(Outpoint other) {
            int order = transaction.compareTo(other.transaction);
            return order == 0 ? Integer.compare(index, other.index) : order;
        }

        boolean isNull() {
            return index == -1 && transaction.equals(Hash.ZERO);
        }
    }

    /** @param value in satoshi */
    public record Output(long value, byte[] script) {}

    private final byte[] bytes;
    private final int bodyEnd; // where the witnesses begin; 0 if there are none
    private final List<Outpoint> inputs;
    private final List<Output> outputs;
    private final int firstScriptBytes;
    private final byte @Nullable [] reserved;
    private final Hash id;
    private final Hash witnessId;

    private Transaction(
            byte[] bytes,
            int bodyEnd,
            List<Outpoint> inputs,
            List<Output> outputs,
            int firstScriptBytes,
            byte @Nullable [] reserved) {
        this.bytes = bytes;
        this.bodyEnd = bodyEnd;
        this.inputs = inputs;
        this.outputs = outputs;
        this.firstScriptBytes = firstScriptBytes;
        this.reserved = reserved;
        this.id = idOf(bytes, bodyEnd);
        this.witnessId = bodyEnd == 0 ? id : Hash.of(bytes);
    }

    /**
     * Reads a transaction from its bytes.
     *
     * @throws MalformedMessageException if they are none, or more than one
     */
    public static Transaction of(byte[] bytes) {
        Reader in = new Reader(bytes, bytes.length);
        Transaction transaction = read(in);
        if (in.remaining() > 0) throw message(in.remaining() + " bytes follow the transaction");
        return transaction;
    }

    static Transaction read(Reader in) {
        int from = in.position();
        in.skip(4);
        boolean witnessed = in.peek(0) == 0 && in.peek(1) == 1;
        if (witnessed) in.skip(2);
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
                in.list(MAX_ITEMS, 9, each -> new Output(each.i64(), each.bytes(each.count(MAX_ITEMS, 1))));
        int bodyEnd = witnessed ? in.position() - from : 0;
        byte[] reserved = null;
        boolean empty = true;
        for (int i = 0; witnessed && i < count; i++)
            for (int items = in.count(MAX_ITEMS, 1), item = 0; item < items; item++) {
                byte[] first = in.bytes(in.count(MAX_ITEMS, 1));
                if (i == 0 && items == 1 && first.length == 32) reserved = first;
                empty = false;
            }
        if (witnessed && empty) throw message("a transaction whose witnesses are all empty");
        in.skip(4);
        return new Transaction(in.since(from), bodyEnd, inputs, outputs, firstScriptBytes, reserved);
    }

    private static Hash idOf(byte[] bytes, int bodyEnd) {
        if (bodyEnd == 0) return Hash.of(bytes);
        MessageDigest sha = Hash.sha();
        sha.update(bytes, 0, 4);
        sha.update(bytes, 6, bodyEnd - 6);
        sha.update(bytes, bytes.length - 4, 4);
        return Hash.twice(sha);
    }

    /** The encoded transaction with its witnesses. */
    public byte[] bytes() {
        return bytes.clone();
    }

    /** The legacy form, without witnesses. */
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

    /** The hash of the legacy form: the name of the payment. */
    public Hash id() {
        return id;
    }

    /** The hash of all bytes: the name of this very form. Equal to {@link #id} without witnesses. */
    public Hash witnessId() {
        return witnessId;
    }

    public List<Outpoint> inputs() {
        return inputs;
    }

    public List<Output> outputs() {
        return outputs;
    }

    /** All bytes, witnesses included. */
    public int sizeBytes() {
        return bytes.length;
    }

    private int strippedBytes() {
        return bodyEnd == 0 ? bytes.length : bodyEnd + 2;
    }

    /** The size that fees are paid for: a byte of a witness counts a quarter (BIP 141). */
    public int virtualBytes() {
        return (3 * strippedBytes() + bytes.length + 3) / 4;
    }

    int weight() {
        return 3 * strippedBytes() + bytes.length;
    }

    /** Whether this makes new money, as the first transaction of each block does. */
    public boolean isCoinbase() {
        return inputs.size() == 1 && inputs.getFirst().isNull();
    }

    /** The only witness item of a coinbase, which its commitment to all witnesses includes; null if there is none. */
    byte @Nullable [] reserved() {
        return reserved;
    }

    /** What breaks the rules that need no other transaction, or null if nothing does. */
    public @Nullable String fault() {
        if (outputs.isEmpty()) return "no outputs";
        if (strippedBytes() > MAX_STRIPPED_BYTES) return "larger than a block";
        long sum = 0;
        for (Output each : outputs) {
            if (each.value < 0 || each.value > MAX_MONEY) return "an output of " + each.value + " satoshi";
            sum += each.value;
            if (sum > MAX_MONEY) return "more money than there is";
        }
        if (isCoinbase())
            return firstScriptBytes < 2 || firstScriptBytes > 100
                    ? "a coinbase script of " + firstScriptBytes + " bytes"
                    : null;
        Set<Outpoint> spent = new HashSet<>();
        for (Outpoint each : inputs) {
            if (each.isNull()) return "an input from nowhere";
            if (!spent.add(each)) return "one output spent twice";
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
