package dev.grapevine.bitcoin.wire;

import dev.grapevine.bitcoin.wire.Transaction.Outpoint;
import java.util.ArrayList;
import java.util.List;

/** Transactions and blocks for tests, valid but for scripts. */
public final class Made {
    /** Everybody may spend it: "true" after some padding, since very short transactions are not relayed. */
    private static final byte[] TRUE = {0x61, 0x61, 0x61, 0x61, 0x61, 0x51};

    private Made() {}

    /** Makes money for height {@code height}; {@code extra} tells it from others. */
    public static Transaction coinbase(int height, int extra) {
        Writer out = new Writer().i32(1).compact(1).hash(Hash.ZERO).i32(-1);
        out.compact(9).u8(4).i32(height).i32(extra).i32(-1);
        return Transaction.of(out.compact(1)
                .i64(5_000_000_000L)
                .compact(TRUE.length)
                .bytes(TRUE)
                .i32(0)
                .toBytes());
    }

    /** Spends an output of {@code value} satoshi into {@code parts} new ones. */
    public static Transaction spend(Transaction from, int index, int parts, long fee) {
        long each = (from.outputs().get(index).value() - fee) / parts;
        Writer out = new Writer()
                .i32(1)
                .compact(1)
                .hash(from.id())
                .i32(index)
                .compact(0)
                .i32(-1)
                .compact(parts);
        for (int i = 0; i < parts; i++) out.i64(each).compact(TRUE.length).bytes(TRUE);
        return Transaction.of(out.i32(0).toBytes());
    }

    /** The same payment with a witness; {@code extra} tells its forms apart. */
    public static Transaction witnessed(Transaction payment, int extra) {
        byte[] bytes = payment.bytes();
        Writer out = new Writer().bytes(bytes, 0, 4).u8(0).u8(1).bytes(bytes, 4, bytes.length - 8);
        for (int i = 0; i < payment.inputs().size(); i++)
            out.compact(1).compact(4).i32(extra);
        return Transaction.of(out.bytes(bytes, bytes.length - 4, 4).toBytes());
    }

    /** Spends outputs that do not exist, and whose names were chosen so that their hash codes are equal. */
    public static Transaction colliding(int inputs) {
        Writer out = new Writer().i32(1).compact(inputs);
        for (long i = 0; i < inputs; i++)
            out.hash(new Hash(i * 31, i, i, i)).i32(0).compact(0).i32(-1);
        return Transaction.of(
                out.compact(1).i64(1).compact(TRUE.length).bytes(TRUE).i32(0).toBytes());
    }

    /** Spends the first outputs of two transactions. */
    public static Transaction join(Transaction one, Transaction other, long fee) {
        Writer out = new Writer().i32(1).compact(2);
        for (Transaction each : List.of(one, other))
            out.hash(each.id()).i32(0).compact(0).i32(-1);
        long sum = one.outputs().getFirst().value() + other.outputs().getFirst().value();
        return Transaction.of(out.compact(1)
                .i64(sum - fee)
                .compact(TRUE.length)
                .bytes(TRUE)
                .i32(0)
                .toBytes());
    }

    /** A block on {@code previous}, with its proof of work on the network for tests. */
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

    /** {@code count} blocks without payments on {@code previous}. */
    public static List<Block> chain(Header previous, int height, int extra, int count) {
        List<Block> blocks = new ArrayList<>();
        Header last = previous;
        for (int i = 0; i < count; i++) {
            blocks.add(block(last, height + 1 + i, extra, List.of()));
            last = blocks.getLast().header();
        }
        return blocks;
    }

    /** An output that does not exist. */
    public static Outpoint nothing() {
        return new Outpoint(new Hash(1, 2, 3, 4), 0);
    }
}
