package dev.grapevine.cassandra;

import dev.grapevine.cassandra.wire.ApplicationState;
import dev.grapevine.core.Address;
import java.util.List;
import java.util.Map;

/**
 * The settings of a {@link MemberMachine}.
 *
 * @param cluster the name of the cluster; others are ignored
 * @param address where the other members reach this one
 * @param seeds members to begin with, and to return to after a partition
 * @param values what this member publishes of itself
 * @param phiThreshold how sure a member must be that another is down
 */
public record MemberSettings(
        String cluster,
        Address address,
        List<Address> seeds,
        Map<ApplicationState, String> values,
        double phiThreshold) {
    public MemberSettings {
        seeds = List.copyOf(seeds);
        values = Map.copyOf(values);
    }

    /** A member with Cassandra's threshold that publishes nothing but its status. */
    public static MemberSettings of(String cluster, Address address, List<Address> seeds) {
        return new MemberSettings(
                cluster, address, seeds, Map.of(ApplicationState.STATUS_WITH_PORT, "NORMAL,0"), PhiAccrual.THRESHOLD);
    }

    public MemberSettings values(Map<ApplicationState, String> values) {
        return new MemberSettings(cluster, address, seeds, values, phiThreshold);
    }
}
