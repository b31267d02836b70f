package dev.grapevine.node.health;

import dev.grapevine.NodeHealth;
import dev.grapevine.NodeHealth.Kind;
import dev.grapevine.NodeHealth.Reason;
import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.state.Namespaces;
import dev.grapevine.state.Quotas;
import dev.grapevine.state.StateEvent;
import dev.grapevine.state.StateKey;
import dev.grapevine.transport.PathStatus;
import dev.grapevine.transport.Reachability;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Words the reasons of a {@link NodeHealth}, each with its remedy. */
public final class HealthReasons {
    private static final Reason CLOSED = of(Kind.CLOSED, "the node is closed");
    static final Reason SUSPENDED = of(Kind.CLOSED, "the node is suspended until its application is started again");
    static final Reason LEFT = of(Kind.CLOSED, "the node has left the cluster");
    static final Reason NOT_JOINED = of(
            Kind.NOT_JOINED,
            "no seed has responded: check that one is running and reachable, with the same cluster name and key");
    static final Reason ISOLATED = of(
            Kind.ISOLATED,
            "no other member responds: start them or repair the network, or if they are gone for good, remove them with grapevine force-leave");

    static final Reason CUT_OFF_FROM_SEEDS = of(
            Kind.ISOLATED,
            "no seed responds, and all other members were given up: start them or repair the network, or if they are gone for good, correct the seeds");

    static final Reason QUARANTINED = of(
            Kind.ISOLATED,
            "it was declared failed repeatedly, and rejoins once it has been steady for a while: look for pauses and packet loss");

    static final Reason MEMBERS_UNRESPONSIVE = of(
            Kind.MEMBERS_UNRESPONSIVE,
            "some members do not respond, but are not yet declared failed and may still own keys: start them or repair the network");

    static final Reason MISSED = of(
            Kind.MESSAGES_LOST,
            "this node may have lost messages that are no longer tracked, because it was away for too long, or because topicBufferBytes is too small for so many publishers: reload what depends on them");
    private static final int MAX_NAMES = 5;

    private HealthReasons() {}

    static Reason notJoined(String providerProblems) {
        return providerProblems.isEmpty()
                ? NOT_JOINED
                : of(Kind.NOT_JOINED, "no seed has responded: " + providerProblems);
    }

    static Reason noColdStart(String waitReason) {
        return of(Kind.NOT_JOINED, "a cluster is running already, but " + waitReason);
    }

    static Reason nameConflict(Member holder) {
        return of(
                Kind.NAME_CONFLICT,
                "the name " + holder.name() + " is already in use by the node at " + holder.address()
                        + ": give each node a unique name");
    }

    public static Reason lagging(long stalenessNanos) {
        return of(
                Kind.STATE_LAGGING,
                String.format(
                        Locale.ROOT,
                        "replicated state was last known to be current %.1f s ago: check the network, the load of the hosts, and that writes do not exceed stateBytesPerSecond if it is set",
                        stalenessNanos / 1e9));
    }

    public static Reason setAside(StateEvent.SetAside event) {
        return of(
                Kind.STATE_SET_ASIDE,
                "set aside " + event.entries().size() + " entries, because " + event.reason()
                        + ": deletes that only its side had are undone, and 'grapevine state set-aside' lists the values that are kept");
    }

    public static Reason diverged(StateEvent.Diverged event) {
        List<StateKey> keys = new ArrayList<>(event.unresolved());
        keys.addAll(event.repaired());
        List<String> described = keys.stream()
                .map(key -> Namespaces.collectionOf(key) + "/" + key.name())
                .toList();
        return new Reason(
                Kind.STATE_DIVERGED,
                keys.stream().map(Namespaces::collectionOf).toList(),
                "the values of " + names(described) + " differed from those of replicas with the same writes; "
                        + event.repaired().size() + " of " + keys.size() + " keys were repaired: "
                        + (event.unresolved().isEmpty() ? "" : "write the others again, ")
                        + "check this host's memory and disk, and report it as a bug");
    }

    static Reason siblingsDropped(StateEvent.SiblingsDropped dropped) {
        String collection = Namespaces.collectionOf(dropped.key());
        return new Reason(
                Kind.SIBLINGS_DROPPED,
                List.of(collection),
                "the concurrent values of " + collection + "/" + dropped.key().name() + " exceeded "
                        + dropped.limitBytes() + " bytes, so the largest " + dropped.count()
                        + " were dropped: write the key again, and split such values over several keys");
    }

    static Reason separationShortened(long millis) {
        return of(
                Kind.SEPARATION_SHORTENED,
                String.format(
                        Locale.ROOT,
                        "deletes and ended processes are remembered for only %.1f minutes, so a member that is apart for longer sets its state aside: raise the smallest heap, or lower maxSeparation to accept that",
                        millis / 60e3));
    }

    static Reason noQuorum(int live, List<String> failed) {
        return new Reason(
                Kind.QUORUM_LOST,
                failed,
                "only " + live + " of " + (live + failed.size())
                        + " members are live, so no write reaches a quorum: repair the network, restart "
                        + names(failed) + ", or remove them with grapevine force-leave if they are gone for good");
    }

    static Reason lost(List<String> topics, String what) {
        return new Reason(
                Kind.MESSAGES_LOST,
                topics,
                "this node has lost " + what
                        + ", because it was away or behind for longer than they are retained: reload what depends on them");
    }

    static Reason cutOff(Address member) {
        return of(
                Kind.MESSAGES_LOST,
                "the member at " + member
                        + " is too slow for its topics, and may lose messages: look for a blocked subscriber there",
                "grapevine topics --addr " + member);
    }

    static Reason closed(@Nullable AssertionError violation) {
        if (violation == null) return CLOSED;
        return of(
                Kind.CLOSED,
                "the node has stopped, because this invariant does not hold: " + violation.getMessage()
                        + "; that is a bug in Grapevine: restart the process, and report the error from its log");
    }

    static Reason internalError(Throwable cause) {
        return of(
                Kind.OPERATION_FAILING, "internal error: " + cause + ": report it, with the stack trace from the log");
    }

    public static List<Reason> of(Quotas quotas) {
        List<Reason> reasons = new ArrayList<>();
        if (quotas.hasOverflowed())
            reasons.add(
                    of(
                            Kind.STATE_OVERFLOW,
                            "replicated state does not fit this node's heap, so the node lacks part of it: raise the heap, or delete data"));
        quotas.forEachFull((name, description) -> reasons.add(new Reason(
                Kind.COLLECTION_FULL,
                List.of(name),
                description + ": delete data or let it expire, or raise the quota or the heap")));
        return reasons;
    }

    public static Reason unresolved(String name) {
        return of(
                Kind.ADDRESS_UNRESOLVED,
                "the advertised name " + name
                        + " has no address, so a local one is advertised for now: check the name and its DNS record",
                "getent hosts " + name);
    }

    /** Returns one reason for each kind of fault that these paths have. */
    public static List<Reason> of(List<PathStatus> degraded) {
        List<PathStatus> paths = degraded.stream()
                .sorted(Comparator.comparing(PathStatus::member))
                .toList();
        List<Reason> reasons = new ArrayList<>();
        add(
                reasons,
                Kind.RELAYED,
                paths,
                path -> path.relay() != null,
                some -> "traffic to " + names(some, path -> path.member() + " (through " + path.relay() + ")")
                        + " is relayed: check the routes and firewalls between these members");
        add(
                reasons,
                Kind.UDP_BLOCKED,
                paths,
                path -> path.udp() == Reachability.BLOCKED,
                some -> "UDP to " + names(some, HealthReasons::withAddress)
                        + " is blocked: open the port for UDP, or set transport to tcp");
        add(
                reasons,
                Kind.TCP_BLOCKED,
                paths,
                path -> path.tcp() == Reachability.BLOCKED,
                some -> "TCP to " + names(some, HealthReasons::withAddress)
                        + " is blocked, which slows down large messages: open the port for TCP");
        add(
                reasons,
                Kind.MTU_REDUCED,
                paths,
                PathStatus::isMtuReduced,
                some -> "large UDP packets to " + names(some, PathStatus::member)
                        + " are dropped: correct the MTU, or set maxPacketBytes to "
                        + some.stream()
                                .mapToInt(PathStatus::maxPacketBytes)
                                .min()
                                .orElseThrow());
        return reasons;
    }

    private static void add(
            List<Reason> reasons,
            Kind kind,
            List<PathStatus> paths,
            Predicate<PathStatus> hasFault,
            Function<List<PathStatus>, String> message) {
        List<PathStatus> faulty = paths.stream().filter(hasFault).toList();
        if (!faulty.isEmpty())
            reasons.add(new Reason(kind, faulty.stream().map(PathStatus::member).toList(), message.apply(faulty)));
    }

    private static String withAddress(PathStatus path) {
        return path.member() + " (" + path.address() + ")";
    }

    private static String names(List<PathStatus> paths, Function<PathStatus, String> name) {
        return names(paths.stream().map(name).toList());
    }

    /** Lists the first few, and counts the others. */
    public static String names(List<String> names) {
        return String.join(", ", names.stream().limit(MAX_NAMES).toList())
                + (names.size() > MAX_NAMES ? " and " + (names.size() - MAX_NAMES) + " more" : "");
    }

    private static Reason of(Kind kind, String message, String command) {
        return new Reason(kind, List.of(), Instant.EPOCH, message, command);
    }

    private static Reason of(Kind kind, String message) {
        return new Reason(kind, List.of(), message);
    }
}
