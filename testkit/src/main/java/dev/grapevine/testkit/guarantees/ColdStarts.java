package dev.grapevine.testkit.guarantees;

import dev.grapevine.NodeHealth;
import dev.grapevine.testkit.history.Checks;
import dev.grapevine.testkit.history.Disturbance.Cause;
import dev.grapevine.testkit.history.Event;
import dev.grapevine.testkit.history.History;
import dev.grapevine.testkit.history.Instance;
import dev.grapevine.testkit.history.Lifecycle;
import dev.grapevine.testkit.history.Pod;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Finds the moments at which the documentation allows members to go on without the data of earlier ones. */
final class ColdStarts {
    /** A slow clock stretches a timeout, and a fast one shortens it. */
    static final double CLOCK_RATE = 0.9;

    private ColdStarts() {}

    /** Returns whether a process became ready by a cold start after this time. */
    static boolean happenedAfter(History history, double from) {
        return history.events(Lifecycle.Ready.class).stream()
                .anyMatch(ready -> ready.at() >= from && isCold(history, ready));
    }

    /** Returns whether members that started cold may have vouched for others at some time of a period. */
    static boolean affected(History history, double from, double to) {
        double since = history.lastHealthy(from);
        return history.events(Lifecycle.Ready.class).stream()
                .anyMatch(ready ->
                        ready.at() >= since && ready.at() <= to && isCold(history, ready) && !isFirst(history, ready));
    }

    private static boolean isFirst(History history, Event<Lifecycle.Ready> ready) {
        return history.events(Lifecycle.Ready.class).getFirst().equals(ready);
    }

    private static boolean isCold(History history, Event<Lifecycle.Ready> ready) {
        Instance self = ready.instance();
        double at = ready.at();
        List<Instance> others = history.instances().stream()
                .filter(other -> other != self && other.startedAt() <= at && other.stoppedAt() >= at)
                .toList();
        if (others.stream().noneMatch(other -> other.readyAt() < at)) return true;
        List<Instance> peers = others.stream()
                .filter(other -> ready.fact().peers().contains(other.name()))
                .toList();
        if (peers.stream().anyMatch(peer -> peer.readyAt() < at)) return false;
        double since = peers.stream().mapToDouble(Instance::startedAt).reduce(self.startedAt(), Math::min);
        boolean knowsReadyPods = history.setup().hasFullListing() && !history.had(since, at, Cause.SEEDS_OUTAGE);
        // A peer that has answered and then failed is awaited until it is reaped, which may be sooner.
        double timeout =
                Math.min(history.setup().coldStartTimeout(), history.setup().reapFailedAfter());
        return history.had(since, at, Cause.UNLISTED_PODS) || !knowsReadyPods && at - since >= CLOCK_RATE * timeout;
    }

    /** Returns the first report that a member has dropped state which it could not merge; null for none. */
    static @Nullable Event<MemberWorkload.Alarms> firstSetAside(History history) {
        return history.events(MemberWorkload.Alarms.class).stream()
                .filter(alarms -> alarms.fact().kinds().contains(NodeHealth.Kind.STATE_SET_ASIDE))
                .findFirst()
                .orElse(null);
    }

    /** Returns whether a disk of a later installation has arrived after this time, in a cluster that had started from an older one. */
    static boolean laterInstallationArrived(History history, double from) {
        for (Instance arrival : history.instances()) {
            if (arrival.startedAt() < from || !(lastUser(history, arrival) instanceof Instance later)) continue;
            for (Instance first : history.instances().subList(later.id() + 1, arrival.id()))
                if (first.startedAt() > later.stoppedAt()
                        && lastUser(history, first) instanceof Instance older
                        && history.events(Lifecycle.Ready.class).stream()
                                .anyMatch(ready -> ready.at() > older.endedAt()
                                        && ready.at() < later.endedAt()
                                        && isCold(history, ready))) return true;
        }
        return false;
    }

    /** Returns the process that had this one's disk before it; null for none. */
    private static @Nullable Instance lastUser(History history, Instance process) {
        for (Instance earlier : history.instances().subList(0, process.id()).reversed())
            if (earlier.pod().disk() != Pod.NO_DISK
                    && earlier.pod().disk() == process.pod().disk()) return earlier;
        return null;
    }

    static boolean excusesSetAside(History history, Checks checks) {
        return Excuse.SET_ASIDE.applies(checks, firstSetAside(history) != null);
    }
}
