package dev.grapevine.ring;

import java.util.List;

/**
 * The configuration of a ring as one node knows it. Only a ring with a quorum has one.
 *
 * @param epoch 0 without a configuration
 * @param quorum the number of voters that a lease takes
 * @param arbiter whether an arbiter keeps the configuration, or is to keep the first
 * @param members those that may hold a vote or a lease, and are not known to have stopped for good
 */
public record RingView(
        String ring, long epoch, int quorum, boolean arbiter, List<String> voters, List<String> members) {}
