package dev.grapevine.serf.msgpack;

/**
 * The MessagePack variant that a {@link MsgPackWriter} writes. {@link MsgPackReader} accepts all of them.
 *
 * <p>Source: hashicorp/go-msgpack, codec/msgpack.go (0.5.5 and v2).
 */
public enum Encoding {
    /**
     * As written by memberlist up to 0.2 and readable by every release. Strings and bytes share the pre-2013 raw
     * family, and non-negative signed integers are encoded as unsigned.
     */
    GOSSIP,
    /** Like {@link #GOSSIP}, but signed fields use the signed formats, as in newer releases. */
    GOSSIP_SIGNED,
    /** Like {@link #GOSSIP}, but with 32-bit floats, which readers of 64-bit floats also accept. */
    GOSSIP_FLOAT32,
    /** Current MessagePack with str8 and the bin family, used by the RPC protocol. */
    MODERN
}
