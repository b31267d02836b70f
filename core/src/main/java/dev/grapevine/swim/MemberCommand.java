package dev.grapevine.swim;

import dev.grapevine.core.Address;
import dev.grapevine.core.Command;
import dev.grapevine.membership.Tags;
import java.util.List;

/** The application's commands about this node as a member. Their answers carry no result. */
public sealed interface MemberCommand extends Command {
    /**
     * Joins a cluster through these seeds, {@code host:port} or literal addresses, and never stops trying. Answered
     * once this node knows another member, or after a moment without an answer from any seed; refused if another node
     * has its name.
     */
    record Join(List<String> seeds) implements MemberCommand {
        public Join {
            seeds = List.copyOf(seeds);
        }
    }

    /** Leaves the cluster. Answered once the news has spread. The machine does nothing afterwards. */
    record Leave() implements MemberCommand {}

    /** Replaces this node's tags. */
    record SetTags(Tags tags) implements MemberCommand {}

    /** Announces a new address of this node. */
    record SetAddress(Address address) implements MemberCommand {}

    /**
     * Sets the addresses on which this node listens. It announces the one from which its packets arrive, once another
     * node has reported that one.
     */
    record SetListenAddresses(List<Address> interfaces) implements MemberCommand {
        public SetListenAddresses {
            interfaces = List.copyOf(interfaces);
        }
    }

    /** Removes a failed member from the whole cluster. Refused if the member is unknown or alive. */
    record ForceLeave(String name) implements MemberCommand {}
}
