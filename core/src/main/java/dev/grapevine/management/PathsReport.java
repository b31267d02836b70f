package dev.grapevine.management;

import dev.grapevine.core.Address;
import dev.grapevine.transport.PathStatus;
import dev.grapevine.transport.Reachability;
import java.util.List;

/** Those of the requested checks of direct paths that have finished. */
public record PathsReport(List<CheckedPath> paths) {
    /** A {@link PathStatus} without a relay. */
    public record CheckedPath(
            String member,
            Address address,
            Reachability udp,
            Reachability tcp,
            int maxPacketBytes,
            boolean isMtuReduced) {
        public static CheckedPath of(String member, PathStatus path) {
            return new CheckedPath(
                    member, path.address(), path.udp(), path.tcp(), path.maxPacketBytes(), path.isMtuReduced());
        }

        public PathStatus status() {
            return new PathStatus(member, address, udp, tcp, maxPacketBytes, isMtuReduced, null);
        }
    }
}
