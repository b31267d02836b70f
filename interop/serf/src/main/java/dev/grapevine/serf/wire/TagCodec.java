package dev.grapevine.serf.wire;

import dev.grapevine.serf.msgpack.Encoding;
import dev.grapevine.serf.msgpack.MalformedMessageException;
import dev.grapevine.serf.msgpack.MsgPackReader;
import dev.grapevine.serf.msgpack.MsgPackWriter;
import dev.grapevine.serf.msgpack.RecordCodec;
import dev.grapevine.serf.types.Bytes;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Encodes tags as node metadata: from protocol 3 on, the byte {@code ff} followed by a string map; before that, the
 * plain value of the {@code role} tag. Source: hashicorp/serf, serf/serf.go, encodeTags and decodeTags.
 */
public final class TagCodec {
    /** The maximum size of a node's metadata. */
    public static final int MAX_BYTES = 512;

    private static final int TAG_MAGIC_BYTE = 0xFF;

    private TagCodec() {}

    /** Encodes {@code tags}. The result may exceed {@link #MAX_BYTES}. */
    public static Bytes encode(Map<String, String> tags, int serfProtocol) {
        if (serfProtocol < 3) return Bytes.utf8(tags.getOrDefault("role", ""));
        MsgPackWriter out = new MsgPackWriter(Encoding.GOSSIP);
        return RecordCodec.write(tags, out.octet(TAG_MAGIC_BYTE)).toBytes();
    }

    /** Decodes the tags in wire order. As in Serf, malformed metadata yields no tags. */
    public static Map<String, String> decode(@Nullable Bytes meta) {
        if (meta == null || meta.size() == 0 || meta.at(0) != TAG_MAGIC_BYTE)
            return Map.of("role", meta == null ? "" : meta.asString());
        try {
            Map<String, String> tags = new LinkedHashMap<>();
            MsgPackReader in = new MsgPackReader(meta.slice(1));
            for (int pairs = in.map(); pairs > 0; pairs--) tags.put(in.string(), in.string());
            return tags;
        } catch (MalformedMessageException e) {
            return new LinkedHashMap<>();
        }
    }
}
