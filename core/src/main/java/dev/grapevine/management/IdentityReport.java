package dev.grapevine.management;

import dev.grapevine.core.Address;
import dev.grapevine.transport.EncryptionMode;
import dev.grapevine.transport.TransportMode;
import dev.grapevine.transport.engine.TransportSettings;
import java.util.List;

/**
 * What a member says about itself.
 *
 * @param advertised its addresses, one per family
 * @param requester the source address of the request
 * @param epochMillis its wall clock
 * @param isJoining whether it has seeds but has not reached any
 */
public record IdentityReport(
        String name,
        long generation,
        List<Address> advertised,
        Address requester,
        String version,
        long epochMillis,
        TransportMode mode,
        int maxPacketBytes,
        EncryptionMode encryption,
        boolean hasKey,
        boolean hasTls,
        boolean isJoining,
        boolean hasNameConflict) {
    /** @throws IllegalArgumentException if no member can have this packet size */
    public IdentityReport {
        if (maxPacketBytes < TransportSettings.MIN_PACKET_BYTES || maxPacketBytes > TransportSettings.MAX_PACKET_BYTES)
            throw new IllegalArgumentException("maxPacketBytes is out of range: " + maxPacketBytes);
    }
}
