package dev.grapevine;

import dev.grapevine.runtime.Driver;
import dev.grapevine.state.ReplicationProgress;
import dev.grapevine.state.StateCommand;
import dev.grapevine.state.StateKey;
import java.util.concurrent.CompletableFuture;

/**
 * A write to replicated state by this node. The write spreads to all members, and this object can wait until members
 * have it.
 */
public final class Update {
    private final dev.grapevine.state.LocalWrite update;
    private final Driver driver;

    Update(dev.grapevine.state.LocalWrite update, Driver driver) {
        this.update = update;
        this.driver = driver;
    }

    /**
     * Completes when every live member that this node knows has this update, or one that replaced it. It also waits for
     * members that join meanwhile, but not for those that leave or fail; {@link Seen#viewChanged} shows whether this
     * happened. A member counts only if it also has all earlier writes of this node to shared entries, large values
     * included; for a fact, all earlier facts.
     */
    public CompletableFuture<Seen> awaitSeenByEveryone() {
        return await(-1);
    }

    /**
     * Completes when a majority of all members, failed ones included, has this update. A node that was given seeds first
     * waits until it has met another member. Members that the cluster has forgotten do not count, see {@link
     * Builder#forgetFailedAfter}.
     */
    public CompletableFuture<Seen> awaitSeenByQuorum() {
        return await(0);
    }

    /**
     * Completes when {@code members} live members have this update.
     *
     * @param members this node included, {@code >= 1}; refused if there are fewer
     */
    public CompletableFuture<Seen> awaitSeenBy(int members) {
        if (members < 1) throw new IllegalArgumentException(members + " members are not at least 1");
        return await(members);
    }

    private CompletableFuture<Seen> await(int members) {
        return driver.command(new StateCommand.AwaitReplication(update, members), answer -> {
            ReplicationProgress by = (ReplicationProgress) answer;
            return new Seen(by.members(), by.replicas(), by.viewChanged());
        });
    }

    /** The key and the number of the update. */
    @Override
    public String toString() {
        StateKey key = update.key();
        String collection =
                key.isShared() ? key.namespace().substring(1) : key.owner(); // without the letter for its kind
        return collection + "/" + key.name() + ":" + update.version();
    }
}
