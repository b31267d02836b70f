package dev.grapevine.serf.msgpack;

/**
 * How a {@link MsgPackWriter} encodes values. Readers understand all dialects at once.
 *
 * <p>Source: hashicorp/go-msgpack, codec/msgpack.go (0.5.5 and v2).
 */
public enum Dialect {
    /**
     * Gossip of memberlist up to 0.2. Strings and bytes share the raw family of MessagePack before 2013. Non-negative
     * signed integers are encoded like unsigned ones. Every release reads it.
     */
    GOSSIP,
    /** As {@link #GOSSIP}, but signed fields use the signed formats, as newer releases write. */
    GOSSIP_SIGNED,
    /** As {@link #GOSSIP}, but fractions have four bytes. Readers of eight bytes accept them too. */
    GOSSIP_SHORT,
    /** Today's MessagePack, spoken on the RPC port: str8 and the bin family are used. */
    MODERN
}
