package dev.grapevine.serf.memberlist;

import dev.grapevine.serf.msgpack.MalformedMessageException;
import dev.grapevine.serf.msgpack.MsgPackReader;
import dev.grapevine.serf.msgpack.MsgPackWriter;
import dev.grapevine.serf.msgpack.RecordCodec;
import dev.grapevine.serf.msgpack.Signed;
import dev.grapevine.serf.msgpack.Unsigned;
import dev.grapevine.serf.types.Bytes;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A node's full state, exchanged over TCP: type byte 6, map{Join, Nodes, UserStateLen}, one map per node, then the
 * delegate's bytes. Source: hashicorp/memberlist, net.go, pushPullHeader and pushNodeState.
 *
 * @param join whether the push/pull is part of a join
 * @param userState the delegate's state (for Serf, an encoded {@code PushPullState})
 */
public record PushPull(boolean join, List<NodeState> nodes, Bytes userState) implements Message {
    /** The maximum number of nodes in one push/pull. */
    public static final int MAX_NODES = 1_048_576;
    /** The maximum size of the delegate's state. */
    public static final int MAX_USER_STATE_BYTES = 20 * 1024 * 1024;

    /** The state of a node; the ordinal is its wire value. */
    public enum State {
        ALIVE,
        SUSPECT,
        DEAD,
        LEFT
    }

    /**
     * One node.
     *
     * @param state the ordinal of a {@link State}; other values must be ignored
     */
    public record NodeState(
            String name,
            @Nullable Bytes addr,
            int port,
            @Nullable Bytes meta,
            @Unsigned(32) long incarnation,
            @Signed long state,
            @Nullable Bytes vsn) {
        public NodeState withoutMeta() {
            return new NodeState(name, addr, port, null, incarnation, state, vsn);
        }
    }

    private record Header(
            boolean join, @Signed long nodes, @Signed long userStateLen) {}

    /** Copies the list. */
    public PushPull {
        nodes = List.copyOf(nodes);
    }

    /** Appends type byte, header, nodes and state. */
    public void write(MsgPackWriter out) {
        RecordCodec.write(new Header(join, nodes.size(), userState.size()), out.octet(Message.PUSH_PULL));
        for (NodeState node : nodes) RecordCodec.write(node, out);
        out.raw(userState);
    }

    /**
     * Incrementally parses what follows the type byte. It keeps its progress, so a slow peer cannot force a restart for
     * every byte.
     */
    static final class Parser {
        private final List<NodeState> nodes = new ArrayList<>();
        private @Nullable Header header;
        private int consumed;

        /**
         * Parses up to {@code maxNodes} more nodes from {@code buffer}, which holds all bytes after the type byte.
         * Returns null if more remain.
         *
         * @throws MalformedMessageException if the bytes are malformed or truncated; the needed length counts from the
         *     start of {@code buffer}
         */
        @Nullable
        PushPull read(java.nio.ByteBuffer buffer, int maxNodes) {
            int start = buffer.position();
            for (int remaining = maxNodes; remaining > 0; remaining--) {
                MsgPackReader in = new MsgPackReader(buffer.slice(start + consumed, buffer.limit() - start - consumed));
                try {
                    if (header == null) header = readHeader(in);
                    else if (nodes.size() < header.nodes) nodes.add(readNode(in));
                    else return new PushPull(header.join, nodes, in.raw((int) header.userStateLen));
                } catch (MalformedMessageException e) {
                    if (!e.isTruncated()) throw e;
                    throw MalformedMessageException.truncated(consumed + e.offset(), consumed + e.neededBytes());
                }
                consumed += in.offset();
            }
            return null;
        }

        private static Header readHeader(MsgPackReader in) {
            Header header = RecordCodec.read(Header.class, in);
            long count = header.nodes;
            long bytes = header.userStateLen;
            if (count < 0 || count > MAX_NODES) throw new MalformedMessageException("invalid node count " + count, 0);
            if (bytes < 0 || bytes > MAX_USER_STATE_BYTES)
                throw new MalformedMessageException("invalid user state length " + bytes, 0);
            return header;
        }

        private static NodeState readNode(MsgPackReader in) {
            NodeState node = RecordCodec.read(NodeState.class, in);
            // Otherwise each one-byte entry would allocate hundreds of bytes.
            if (node.name.isEmpty()) throw new MalformedMessageException("empty node name", in.offset());
            return node;
        }
    }
}
