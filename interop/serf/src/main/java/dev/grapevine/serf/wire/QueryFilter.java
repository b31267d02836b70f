package dev.grapevine.serf.wire;

import dev.grapevine.serf.msgpack.Encoding;
import dev.grapevine.serf.msgpack.MalformedMessageException;
import dev.grapevine.serf.msgpack.MsgPackReader;
import dev.grapevine.serf.msgpack.MsgPackWriter;
import dev.grapevine.serf.msgpack.RecordCodec;
import dev.grapevine.serf.types.Bytes;
import java.util.ArrayList;
import java.util.List;

/**
 * Selects the nodes that handle a query. Type byte 0 is followed by a list of names, type byte 1 by map{Expr, Tag}.
 * Source: hashicorp/serf, serf/messages.go.
 */
public sealed interface QueryFilter {
    /** Matches the named nodes. */
    record Nodes(List<String> names) implements QueryFilter {}

    /** Matches nodes whose {@code tag} ("" if absent) contains a match of {@code expr}. */
    record Tag(String tag, String expr) implements QueryFilter {}

    default Bytes encode() {
        MsgPackWriter out = new MsgPackWriter(Encoding.GOSSIP);
        if (this instanceof Nodes(List<String> names)) RecordCodec.write(names, out.octet(0));
        else RecordCodec.write(this, out.octet(1));
        return out.toBytes();
    }

    /**
     * Decodes a filter, including its type byte.
     *
     * @throws MalformedMessageException if the bytes are empty or not a valid filter
     */
    static QueryFilter decode(Bytes bytes) {
        MsgPackReader in = new MsgPackReader(bytes);
        int type = in.octet();
        if (type > 1) throw new MalformedMessageException("unknown filter type " + type, 0);
        if (type == 1) return RecordCodec.read(Tag.class, in);
        List<String> names = new ArrayList<>();
        for (int remaining = in.list(); remaining > 0; remaining--) names.add(in.string());
        return new Nodes(names);
    }
}
