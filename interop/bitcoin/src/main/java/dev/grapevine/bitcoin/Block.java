package dev.grapevine.bitcoin;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A header and its transactions, the first of which is the coinbase. */
public record Block(Header header, List<Transaction> transactions) {
    private static final int MAX_WEIGHT = 4_000_000;
    private static final int MIN_TRANSACTION_BYTES = 60;
    private static final byte[] COMMITMENT = {0x6A, 0x24, (byte) 0xAA, 0x21, (byte) 0xA9, (byte) 0xED};

    /**
     * Why a block is invalid.
     *
     * @param permanent whether every block with this header is invalid. If not, the block may have been mutated in
     *     transit, and another peer may have the original
     */
    public record ValidationError(String reason, boolean permanent) {}

    /**
     * Decodes a block.
     *
     * @throws IllegalArgumentException if the bytes are not a valid block
     */
    public static Block of(byte[] bytes) {
        return read(new Reader(bytes));
    }

    static Block read(Reader in) {
        return new Block(
                Header.read(in), in.list(MAX_WEIGHT / MIN_TRANSACTION_BYTES, MIN_TRANSACTION_BYTES, Transaction::read));
    }

    /** Encodes the block, with or without witnesses. */
    public byte[] bytes(boolean witnesses) {
        return new Writer()
                .bytes(header.bytes())
                .list(transactions, (out, transaction) -> transaction.write(out, witnesses))
                .toBytes();
    }

    /**
     * Checks the rules that apply at {@code height} and need no other block, excluding scripts and amounts. Returns
     * null if they pass.
     */
    public @Nullable ValidationError validate(Network network, int height) {
        if (transactions.isEmpty() || !transactions.getFirst().isCoinbase())
            return new ValidationError("it does not begin with a coinbase", false);
        List<Hash> ids = new ArrayList<>(transactions.size());
        for (Transaction transaction : transactions) ids.add(transaction.id());
        Hash root = root(ids);
        if (root == null) return new ValidationError("some transactions are repeated", false);
        if (!root.equals(header.merkleRoot()))
            return new ValidationError("its merkle root is not that of its transactions", false);
        ValidationError witnesses = validateWitnesses(height >= network.segwitHeight());
        if (witnesses != null) return witnesses;
        // An inner merkle node can be mistaken for a 64-byte transaction, but never for the coinbase found above.
        long weight = 4L * Header.SIZE_BYTES;
        Set<Hash> seen = new HashSet<>();
        for (int i = 0; i < transactions.size(); i++) {
            Transaction transaction = transactions.get(i);
            weight += transaction.weight();
            String reason = transaction.validate();
            if (i > 0 && transaction.isCoinbase()) reason = "a second coinbase";
            if (!seen.add(transaction.id())) reason = "duplicate transaction";
            if (reason != null) return new ValidationError(transaction + ": " + reason, true);
        }
        return weight > MAX_WEIGHT ? new ValidationError("its weight is " + weight, true) : null;
    }

    /**
     * Checks the BIP 141 commitment: the last matching coinbase output hashes the witness root and the reserved value.
     * Before activation such an output means nothing, and miners did include it.
     */
    private @Nullable ValidationError validateWitnesses(boolean segwitIsActive) {
        Transaction coinbase = transactions.getFirst();
        byte[] script = null;
        for (Transaction.Output output : coinbase.outputs())
            if (output.script().length >= 38 && Arrays.equals(output.script(), 0, 6, COMMITMENT, 0, 6))
                script = output.script();
        if (script == null || !segwitIsActive) {
            boolean hasWitnesses = transactions.stream()
                    .anyMatch(transaction -> !transaction.id().equals(transaction.witnessId()));
            return hasWitnesses ? new ValidationError("it has witnesses and no commitment to them", false) : null;
        }
        byte[] reserved = coinbase.witnessReservedValue();
        if (reserved == null) return new ValidationError("the value reserved for witnesses is missing", false);
        List<Hash> ids = new ArrayList<>(transactions.size());
        for (Transaction transaction : transactions) ids.add(ids.isEmpty() ? Hash.ZERO : transaction.witnessId());
        Hash root = root(ids);
        if (root == null) return new ValidationError("some witnesses are repeated", false);
        Hash committed = Hash.of(new Writer().hash(root).bytes(reserved).toBytes());
        return committed.equals(Hash.read(script, 6))
                ? null
                : new ValidationError("its witnesses are not those it commits to", false);
    }

    /**
     * Returns the merkle root, or null if two siblings are equal. The last item of an odd level is duplicated, so a
     * list with repeated trailing items would have the same root (CVE-2012-2459).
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
