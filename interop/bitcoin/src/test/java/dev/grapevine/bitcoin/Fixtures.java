package dev.grapevine.bitcoin;

import dev.grapevine.bitcoin.Transaction.Outpoint;
import java.util.ArrayList;
import java.util.List;

/** Builds transactions and blocks that are valid apart from their scripts. */
public final class Fixtures {
    /** An anyone-can-spend script, padded because very short transactions are not relayed. */
    private static final byte[] TRUE = {0x61, 0x61, 0x61, 0x61, 0x61, 0x51};

    private Fixtures() {}

    /** Returns a coinbase for {@code height}; {@code extra} makes it unique. */
    public static Transaction coinbase(int height, int extra) {
        Writer out = new Writer().i32(1).compactSize(1).hash(Hash.ZERO).i32(-1);
        out.compactSize(9).u8(4).i32(height).i32(extra).i32(-1);
        return Transaction.of(out.compactSize(1)
                .i64(5_000_000_000L)
                .compactSize(TRUE.length)
                .bytes(TRUE)
                .i32(0)
                .toBytes());
    }

    /** Splits an output into {@code parts} new ones. */
    public static Transaction spend(Transaction from, int index, int parts, long fee) {
        long value = (from.outputs().get(index).value() - fee) / parts;
        Writer out = new Writer()
                .i32(1)
                .compactSize(1)
                .hash(from.id())
                .i32(index)
                .compactSize(0)
                .i32(-1)
                .compactSize(parts);
        for (int i = 0; i < parts; i++) out.i64(value).compactSize(TRUE.length).bytes(TRUE);
        return Transaction.of(out.i32(0).toBytes());
    }

    /** Adds a witness to a transaction; {@code extra} distinguishes the variants. */
    public static Transaction withWitness(Transaction transaction, int extra) {
        byte[] bytes = transaction.bytes();
        Writer out = new Writer().bytes(bytes, 0, 4).u8(0).u8(1).bytes(bytes, 4, bytes.length - 8);
        for (int i = 0; i < transaction.inputs().size(); i++)
            out.compactSize(1).compactSize(4).i32(extra);
        return Transaction.of(out.bytes(bytes, bytes.length - 4, 4).toBytes());
    }

    /** Spends nonexistent outpoints that all have the same hash code. */
    public static Transaction colliding(int inputs) {
        Writer out = new Writer().i32(1).compactSize(inputs);
        for (long i = 0; i < inputs; i++)
            out.hash(new Hash(i * 31, i, i, i)).i32(0).compactSize(0).i32(-1);
        return Transaction.of(out.compactSize(1)
                .i64(1)
                .compactSize(TRUE.length)
                .bytes(TRUE)
                .i32(0)
                .toBytes());
    }

    /** Spends the first outputs of two transactions. */
    public static Transaction join(Transaction one, Transaction other, long fee) {
        Writer out = new Writer().i32(1).compactSize(2);
        for (Transaction parent : List.of(one, other))
            out.hash(parent.id()).i32(0).compactSize(0).i32(-1);
        long sum = one.outputs().getFirst().value() + other.outputs().getFirst().value();
        return Transaction.of(out.compactSize(1)
                .i64(sum - fee)
                .compactSize(TRUE.length)
                .bytes(TRUE)
                .i32(0)
                .toBytes());
    }

    /** Mines a regtest block on {@code previous}. */
    public static Block block(Header previous, int height, int extra, List<Transaction> transactions) {
        List<Transaction> all = new ArrayList<>(List.of(coinbase(height, extra)));
        all.addAll(transactions);
        Hash root = Block.root(all.stream().map(Transaction::id).toList());
        if (root == null) throw new IllegalArgumentException("repeated transactions");
        int nonce = 0;
        while (true) {
            Header header = Header.of(4, previous.hash(), root, previous.time() + 1, previous.bits(), nonce++);
            if (header.hasProofOfWork()) return new Block(header, all);
        }
    }

    /** Mines {@code count} empty blocks on {@code previous}. */
    public static List<Block> chain(Header previous, int height, int extra, int count) {
        List<Block> blocks = new ArrayList<>();
        Header last = previous;
        for (int i = 0; i < count; i++) {
            blocks.add(block(last, height + 1 + i, extra, List.of()));
            last = blocks.getLast().header();
        }
        return blocks;
    }

    /** Returns the real header of block 1 of the main network. */
    public static Header firstMainHeader() {
        Hash root = Hash.of("0e3e2357e806b6cdb1f70b54c3a3a17b6714ee1f0e68bebb44a74b1efd512098");
        return Header.of(1, Network.MAIN.genesis().hash(), root, 1_231_469_665, 0x1D00_FFFF, (int) 2_573_394_689L);
    }

    /** Returns a nonexistent outpoint. */
    public static Outpoint missingOutpoint() {
        return new Outpoint(new Hash(1, 2, 3, 4), 0);
    }
}
