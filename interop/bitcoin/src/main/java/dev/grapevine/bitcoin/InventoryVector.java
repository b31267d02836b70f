package dev.grapevine.bitcoin;

/**
 * An inventory vector: type u32, hash 32.
 *
 * @param hash the hash of a transaction or block
 */
record InventoryVector(int type, Hash hash) {
    /** A transaction by {@link Transaction#id}. */
    public static final int TX = 1;
    /** A block. */
    public static final int BLOCK = 2;
    /** A block as {@link Message.CompactBlock}; only in requests. */
    public static final int COMPACT_BLOCK = 4;
    /** A transaction by {@link Transaction#witnessId} (BIP 339). */
    public static final int WTX = 5;
    /** A flag in requests for the serialization with witnesses. */
    public static final int WITNESS = 0x4000_0000;

    static InventoryVector read(Reader in) {
        return new InventoryVector(in.i32(), in.hash());
    }

    static void write(Writer out, InventoryVector item) {
        out.i32(item.type).hash(item.hash);
    }

    /** Returns whether this refers to a transaction. */
    public boolean isTransaction() {
        return type == TX || type == (TX | WITNESS) || type == WTX;
    }

    /** Returns whether this refers to a block in a form that we serve. */
    public boolean isBlock() {
        return type == BLOCK || type == (BLOCK | WITNESS) || type == COMPACT_BLOCK;
    }

    /** Returns whether witnesses are requested. */
    public boolean hasWitnesses() {
        return type != TX && type != BLOCK;
    }
}
