package dev.grapevine.serf.memberlist;

import dev.grapevine.serf.msgpack.Bytes;
import dev.grapevine.serf.msgpack.MalformedMessageException;
import dev.grapevine.serf.msgpack.MsgPackReader;
import dev.grapevine.serf.msgpack.MsgPackWriter;
import dev.grapevine.serf.msgpack.Records;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A node's whole knowledge, exchanged over a stream: type byte 6, map{Join, Nodes, UserStateLen}, one map per node,
 * then the delegate's bytes. Source: hashicorp/memberlist, net.go, pushPullHeader and pushNodeState.
 *
 * @param join whether the exchange belongs to a join
 * @param userState the delegate's state (Serf: {@code PushPullState} behind its type byte)
 */
public record PushPull(boolean join, List<NodeState> nodes, Bytes userState) implements Message {
    /** Limit for the nodes in one exchange. */
    public static final int MAX_NODES = 1_048_576;
    /** Limit for the delegate's state, bytes. */
    public static final int MAX_USER_STATE_BYTES = 20 * 1024 * 1024;

    /** The state of a node; the ordinal is its number on the wire. */
    public enum State {
        ALIVE,
        SUSPECT,
        DEAD,
        LEFT
    }

    /**
     * One node.
     *
     * @param state the number of a {@link State}; ignore any other number
     */
    public record NodeState(
            String name,
            @Nullable Bytes addr,
            int port,
            @Nullable Bytes meta,
            long incarnation,
            long state,
            @Nullable Bytes vsn) {
        public NodeState withoutMeta() {
            return new NodeState(name, addr, port, null, incarnation, state, vsn);
        }
    }

    private record Header(boolean join, long nodes, long userStateLen) {}

    /** Copies the list. */
    public PushPull {
        nodes = List.copyOf(nodes);
    }

    /** Appends type byte, header, nodes and state. */
    public void write(MsgPackWriter to) {
        Records.write(new Header(join, nodes.size(), userState.size()), to.octet(Message.PUSH_PULL));
        for (NodeState node : nodes) Records.write(node, to);
        to.raw(userState);
    }

    /**
     * Reads what follows the type byte, in as many attempts as needed. It keeps what it has read, so that a slow peer
     * does not make us start again with every byte.
     */
    static final class Parser {
        private final List<NodeState> nodes = new ArrayList<>();
        private boolean headerRead;
        private boolean join;
        private int nodeCount;
        private int userStateBytes;
        private int consumed;

        /**
         * Continues with all bytes since the type byte, for up to {@code most} nodes; null if there are more.
         *
         * @throws MalformedMessageException if the bytes are truncated (the needed length counts from the first byte of
         *     {@code all}) or malformed
         */
        @Nullable
        PushPull read(java.nio.ByteBuffer all, int most) {
            int start = all.position();
            for (int left = most; left > 0; left--) {
                MsgPackReader in = new MsgPackReader(all.slice(start + consumed, all.limit() - start - consumed));
                try {
                    if (!headerRead) readHeader(in);
                    else if (nodes.size() < nodeCount) nodes.add(readNode(in));
                    else return new PushPull(join, nodes, in.raw(userStateBytes));
                } catch (MalformedMessageException e) {
                    if (!e.isTruncated()) throw e;
                    throw MalformedMessageException.truncated(consumed + e.offset(), consumed + e.neededBytes());
                }
                consumed += in.offset();
            }
            return null;
        }

        private void readHeader(MsgPackReader in) {
            Header header = Records.read(Header.class, in);
            long count = header.nodes;
            long bytes = header.userStateLen;
            if (count < 0 || count > MAX_NODES)
                throw new MalformedMessageException("a count of " + count + " nodes", 0);
            if (bytes < 0 || bytes > MAX_USER_STATE_BYTES)
                throw new MalformedMessageException("a state of " + bytes + " bytes", 0);
            join = header.join;
            nodeCount = (int) count;
            userStateBytes = (int) bytes;
            headerRead = true;
        }

        private static NodeState readNode(MsgPackReader in) {
            NodeState node = Records.read(NodeState.class, in);
            // An entry of one byte must not cost us a record of hundreds.
            if (node.name.isEmpty()) throw new MalformedMessageException("a node without a name", in.offset());
            return node;
        }
    }
}
