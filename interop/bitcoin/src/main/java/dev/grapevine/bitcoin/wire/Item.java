package dev.grapevine.bitcoin.wire;

/**
 * Something that a peer has or wants: type u32, hash 32.
 *
 * @param hash of a transaction or a block
 */
public record Item(int type, Hash hash) {
    /** A transaction by {@link Transaction#id}. */
    public static final int TX = 1;
    /** A block. */
    public static final int BLOCK = 2;
    /** A block as {@link Message.CompactBlock}; only in requests. */
    public static final int COMPACT_BLOCK = 4;
    /** A transaction by {@link Transaction#witnessId} (BIP 339). */
    public static final int WTX = 5;
    /** Added in requests for the form with witnesses. */
    public static final int WITNESS = 0x4000_0000;

    static Item read(Reader in) {
        return new Item(in.i32(), in.hash());
    }

    static void write(Writer out, Item item) {
        out.i32(item.type).hash(item.hash);
    }

    /** Whether this is a transaction in any form. */
    public boolean isTransaction() {
        return type == TX || type == (TX | WITNESS) || type == WTX;
    }

    /** Whether this is a block in any form that we serve. */
    public boolean isBlock() {
        return type == BLOCK || type == (BLOCK | WITNESS) || type == COMPACT_BLOCK;
    }

    /** Whether the witnesses are wanted too. */
    public boolean hasWitnesses() {
        return type != TX && type != BLOCK;
    }
}
