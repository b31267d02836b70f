package dev.grapevine.bitcoin.wire;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A header and its transactions, the first of which makes new money. */
public record Block(Header header, List<Transaction> transactions) {
    private static final int MAX_WEIGHT = 4_000_000;
    private static final int LEAST_TRANSACTION_BYTES = 60;
    private static final byte[] COMMITMENT = {0x6A, 0x24, (byte) 0xAA, 0x21, (byte) 0xA9, (byte) 0xED};

    /**
     * What is wrong with a block.
     *
     * @param certain whether every block with this header is wrong. Otherwise somebody may have changed the
     *     transactions on the way, and another peer has the true ones
     */
    public record Fault(String reason, boolean certain) {}

    /**
     * Reads a block from its bytes.
     *
     * @throws MalformedMessageException if they are none
     */
    public static Block of(byte[] bytes) {
        return read(new Reader(bytes, bytes.length));
    }

    static Block read(Reader in) {
        return new Block(
                Header.read(in),
                in.list(MAX_WEIGHT / LEAST_TRANSACTION_BYTES, LEAST_TRANSACTION_BYTES, Transaction::read));
    }

    /** The encoded block, with or without witnesses. */
    public byte[] bytes(boolean witnesses) {
        return new Writer()
                .bytes(header.bytes())
                .list(transactions, (out, each) -> each.write(out, witnesses))
                .toBytes();
    }

    /** What is wrong with the transactions, apart from scripts and money; null if nothing is. */
    public @Nullable Fault fault() {
        if (transactions.isEmpty() || !transactions.getFirst().isCoinbase())
            return new Fault("it does not begin with a coinbase", false);
        List<Hash> ids = new ArrayList<>(transactions.size());
        for (Transaction each : transactions) ids.add(each.id());
        Hash root = root(ids);
        if (root == null) return new Fault("some transactions are repeated", false);
        if (!root.equals(header.root())) return new Fault("its merkle root is not that of its transactions", false);
        Fault witnesses = witnessFault();
        if (witnesses != null) return witnesses;
        // Two hashes can be mistaken for a transaction of 64 bytes, but never for the coinbase that was found above.
        long weight = 4L * Header.SIZE_BYTES;
        Set<Hash> seen = new HashSet<>();
        for (int i = 0; i < transactions.size(); i++) {
            Transaction each = transactions.get(i);
            weight += each.weight();
            String reason = each.fault();
            if (i > 0 && each.isCoinbase()) reason = "a second coinbase";
            if (!seen.add(each.id())) reason = "it comes twice";
            if (reason != null) return new Fault(each + ": " + reason, true);
        }
        return weight > MAX_WEIGHT ? new Fault("its weight is " + weight, true) : null;
    }

    /** BIP 141: the last fitting output of the coinbase has the hash of the witnesses' root and a reserved value. */
    private @Nullable Fault witnessFault() {
        Transaction coinbase = transactions.getFirst();
        byte[] script = null;
        for (Transaction.Output each : coinbase.outputs())
            if (each.script().length >= 38 && Arrays.equals(each.script(), 0, 6, COMMITMENT, 0, 6))
                script = each.script();
        if (script == null) {
            boolean some = transactions.stream().anyMatch(each -> !each.id().equals(each.witnessId()));
            return some ? new Fault("it has witnesses and no commitment to them", false) : null;
        }
        byte[] reserved = coinbase.reserved();
        if (reserved == null) return new Fault("the value reserved for witnesses is missing", false);
        List<Hash> ids = new ArrayList<>(transactions.size());
        for (Transaction each : transactions) ids.add(ids.isEmpty() ? Hash.ZERO : each.witnessId());
        Hash root = root(ids);
        if (root == null) return new Fault("some witnesses are repeated", false);
        Hash committed = Hash.of(new Writer().hash(root).bytes(reserved).toBytes());
        return committed.equals(Hash.read(script, 6))
                ? null
                : new Fault("its witnesses are not those it commits to", false);
    }

    /**
     * The merkle root; null if two neighbours are equal. Since the last item of an odd level is counted twice, a list
     * with its last items repeated has the same root (CVE-2012-2459).
     */
    static @Nullable Hash root(List<Hash> leaves) {
        Hash[] level = leaves.toArray(Hash[]::new);
        for (int size = level.length; size > 1; size = (size + 1) / 2)
            for (int i = 0; i < size; i += 2) {
                Hash right = level[Math.min(i + 1, size - 1)];
                if (i + 1 < size && level[i].equals(right)) return null;
                level[i / 2] = Hash.of(new Writer().hash(level[i]).hash(right).toBytes());
            }
        return level[0];
    }
}
