package dev.grapevine.cassandra.engine;

import dev.grapevine.cassandra.ApplicationState;
import dev.grapevine.cassandra.ObserverSettings;
import dev.grapevine.core.Address;
import java.util.List;
import java.util.Map;

/**
 * The settings of a {@link MemberMachine}.
 *
 * @param cluster the cluster name; gossip from other clusters is ignored
 * @param address the advertised address
 * @param seeds the members to contact first, and again after a partition
 * @param values the application states to publish
 * @param phiThreshold the phi at which another member is marked down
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

    /** Returns settings with Cassandra's default threshold and only a status to publish. */
    public static MemberSettings of(String cluster, Address address, List<Address> seeds) {
        return new MemberSettings(
                cluster,
                address,
                seeds,
                Map.of(ApplicationState.STATUS_WITH_PORT, "NORMAL,0"),
                ObserverSettings.DEFAULT_PHI_THRESHOLD);
    }

    public MemberSettings values(Map<ApplicationState, String> values) {
        return new MemberSettings(cluster, address, seeds, values, phiThreshold);
    }
}
