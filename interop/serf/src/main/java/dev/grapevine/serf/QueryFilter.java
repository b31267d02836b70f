package dev.grapevine.serf;

import dev.grapevine.serf.msgpack.Bytes;
import dev.grapevine.serf.msgpack.Dialect;
import dev.grapevine.serf.msgpack.MalformedMessageException;
import dev.grapevine.serf.msgpack.MsgPackReader;
import dev.grapevine.serf.msgpack.MsgPackWriter;
import dev.grapevine.serf.msgpack.Records;
import java.util.ArrayList;
import java.util.List;

/**
 * Selects the nodes that answer a query. Type byte 0: list of names; type byte 1: map{Expr, Tag}. Source:
 * hashicorp/serf, serf/messages.go.
 */
public sealed interface QueryFilter {
    /** Only these nodes. */
    record Nodes(List<String> names) implements QueryFilter {}

    /** Only nodes whose {@code tag} ("" if they have none) matches {@code expr} somewhere. */
    record Tag(String tag, String expr) implements QueryFilter {}

    default Bytes encoded() {
        MsgPackWriter to = new MsgPackWriter(Dialect.GOSSIP);
        if (this instanceof Nodes(List<String> names)) Records.write(names, to.octet(0));
        else Records.write(this, to.octet(1));
        return to.toBytes();
    }

    /**
     * Reads a filter with its type byte.
     *
     * @throws MalformedMessageException if the bytes are no filter. Empty bytes are none; they crash agents of the
     *     reference
     */
    static QueryFilter decode(Bytes bytes) {
        MsgPackReader in = new MsgPackReader(bytes);
        int type = in.octet();
        if (type > 1) throw new MalformedMessageException("unknown filter type " + type, 0);
        if (type == 1) return Records.read(Tag.class, in);
        List<String> names = new ArrayList<>();
        for (int left = in.list(); left > 0; left--) names.add(in.text());
        return new Nodes(names);
    }
}
