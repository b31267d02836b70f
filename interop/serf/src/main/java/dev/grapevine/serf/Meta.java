package dev.grapevine.serf;

import dev.grapevine.serf.msgpack.Bytes;
import dev.grapevine.serf.msgpack.Dialect;
import dev.grapevine.serf.msgpack.MalformedMessageException;
import dev.grapevine.serf.msgpack.MsgPackReader;
import dev.grapevine.serf.msgpack.MsgPackWriter;
import dev.grapevine.serf.msgpack.Records;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Encodes tags as a node announces them: byte {@code ff} and a map of text to text from protocol 3 on, else the bare
 * value of the tag {@code role}. Source: hashicorp/serf, serf/serf.go, encodeTags and decodeTags.
 */
public final class Meta {
    /** The most bytes that a node may announce. */
    public static final int MAX_BYTES = 512;

    private static final int TAGS = 0xFF;

    private Meta() {}

    /** The bytes for {@code tags}; they may be too many. */
    public static Bytes encode(Map<String, String> tags, int serfProtocol) {
        if (serfProtocol < 3) return Bytes.utf8(tags.getOrDefault("role", ""));
        MsgPackWriter to = new MsgPackWriter(Dialect.GOSSIP);
        return Records.write(tags, to.octet(TAGS)).toBytes();
    }

    /** The tags in {@code meta}, in its order. Malformed bytes give no tags, as in the reference. */
    public static Map<String, String> decode(@Nullable Bytes meta) {
        if (meta == null || meta.size() == 0 || meta.at(0) != TAGS) {
            Map<String, String> role = new LinkedHashMap<>();
            role.put("role", meta == null ? "" : meta.text());
            return role;
        }
        try {
            Map<String, String> tags = new LinkedHashMap<>();
            MsgPackReader in = new MsgPackReader(meta.from(1));
            for (int pairs = in.map(); pairs > 0; pairs--) tags.put(in.text(), in.text());
            return tags;
        } catch (MalformedMessageException e) {
            return new LinkedHashMap<>();
        }
    }
}
