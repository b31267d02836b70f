package dev.grapevine.serf;

import dev.grapevine.serf.types.NodeAddress;
import dev.grapevine.serf.types.Versions;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * An immutable snapshot of a Serf member.
 *
 * @param address its address, in the form it advertised
 * @param tags in the order it advertised them
 * @param statusLTime the Lamport time of the last intent about it, {@code 0} if none
 */
public record SerfMember(
        String name,
        NodeAddress address,
        Map<String, String> tags,
        MemberStatus status,
        Versions versions,
        long statusLTime) {
    /** Copies the tags and keeps their order. */
    public SerfMember {
        tags = Collections.unmodifiableMap(new LinkedHashMap<>(tags));
    }
}
