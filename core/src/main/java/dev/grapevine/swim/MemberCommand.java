package dev.grapevine.swim;

import dev.grapevine.core.Address;
import dev.grapevine.core.Command;
import dev.grapevine.membership.Tags;
import java.util.List;

/** The application's membership commands. They complete without a result. */
public sealed interface MemberCommand extends Command {
    /**
     * Joins a cluster through these seeds ({@code host:port} or literal addresses), retrying indefinitely. Completes
     * once this node knows another member, or after a short timeout if no seed responds. Rejected on a name conflict.
     */
    record Join(List<String> seeds) implements MemberCommand {
        public Join {
            seeds = List.copyOf(seeds);
        }
    }

    /**
     * Announces that a {@link Join} will follow, so that a starting node does not look like one without seeds.
     *
     * @param coldStartTimeoutNanos how long seeds may then stay silent before they count as down
     */
    record ExpectSeeds(long coldStartTimeoutNanos) implements MemberCommand {
        /** The timeout of a node that never gets this command: ten attempts or more at each seed, on a LAN. */
        public static final long DEFAULT_TIMEOUT_NANOS = 20_000_000_000L;
    }

    /** Leaves the cluster gracefully. Completes once the leave has been gossiped; the machine then stops. */
    record Leave() implements MemberCommand {}

    /** Replaces this node's tags. */
    record SetTags(Tags tags) implements MemberCommand {}

    /** Advertises a new address for this node. */
    record SetAddress(Address address) implements MemberCommand {}

    /**
     * Sets the addresses at which this node may be reached. It advertises the one that a peer reports as the source of
     * its packets, and one of the other family as its alternate address.
     *
     * @param preferred those to choose from until a peer reports one, best first
     */
    record SetListenAddresses(List<Address> interfaces, List<Address> preferred) implements MemberCommand {
        public SetListenAddresses {
            interfaces = List.copyOf(interfaces);
            preferred = List.copyOf(preferred);
        }

        /** Sets addresses that are all equally plausible, best first. */
        public SetListenAddresses(List<Address> interfaces) {
            this(interfaces, interfaces);
        }
    }

    /** Removes a failed member cluster-wide. Rejected if the member is unknown or has not failed. */
    record ForceLeave(String name) implements MemberCommand {}

    /**
     * Replaces the seeds that seed providers list; those of {@link Join} stay.
     *
     * @param ready those of them that serve traffic
     * @param running those of them that stay listed for as long as they run
     * @param coversAll whether those are meant to be all members
     * @param isComplete whether every provider has answered at least once
     * @param isCurrent whether every provider has answered its last poll
     * @param coldStartTimeoutNanos how long the seeds of the first complete list may stay silent before they count as down
     */
    record ProvideSeeds(
            List<String> seeds,
            List<String> ready,
            List<String> running,
            boolean coversAll,
            boolean isComplete,
            boolean isCurrent,
            long coldStartTimeoutNanos)
            implements MemberCommand {
        public ProvideSeeds {
            ready = List.copyOf(ready);
            running = List.copyOf(running);
            seeds = List.copyOf(seeds);
        }
    }
}
