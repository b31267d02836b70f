package dev.grapevine.history;

import dev.grapevine.history.Cluster.DeclaredFailed;
import dev.grapevine.history.Cluster.Killed;
import dev.grapevine.history.Cluster.Leave;
import dev.grapevine.history.Cluster.Started;
import dev.grapevine.history.History.Calm;
import dev.grapevine.history.History.Disturbance;
import dev.grapevine.history.Nemesis.ClockJumped;
import dev.grapevine.history.Nemesis.SideFormed;
import dev.grapevine.history.Nemesis.Split;
import dev.grapevine.history.Nemesis.StartedCutOff;
import dev.grapevine.history.RingWorkload.ForcedLeaves;
import dev.grapevine.history.RingWorkload.Owns;
import dev.grapevine.history.RingWorkload.Replicas;
import dev.grapevine.history.RingWorkload.Revoking;
import dev.grapevine.history.RingWorkload.Warning;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/** Ownership, fencing and failover. */
final class RingInvariants {
    static final double CRASH_FAILOVER = 6;

    /** How long the effects of a join are watched. */
    static final double JOIN_SECONDS = 7;

    private static final double LEAVE_HANDOFF = 0.5;
    private static final double JOIN_HANDOFF = 1;
    private static final double AFTER_DETECTION = 0.5;
    private static final double RESTART = 15;

    private static final List<String> LEASED = List.of(RingWorkload.LEASED);
    private static final List<String> OPEN = List.of(RingWorkload.OPEN);
    private static final List<String> PROMPT = List.of(RingWorkload.LEASED, RingWorkload.OPEN);

    static final List<Invariant> ALL = List.of(
            new Invariant("single-owner", RingInvariants::singleOwner),
            new Invariant("token-grows", RingInvariants::tokenGrows),
            new Invariant("token-means-lease", RingInvariants::tokenMeansLease),
            new Invariant("crash-failover", RingInvariants::crashFailover),
            new Invariant("leave-handoff", RingInvariants::leaveHandoff),
            new Invariant("join-handoff", RingInvariants::joinHandoff),
            new Invariant("revoked-before-assigned", RingInvariants::revokedBeforeAssigned),
            new Invariant("every-key-owned", RingInvariants::everyKeyOwned),
            new Invariant("stopped-ring-restarts", RingInvariants::stoppedRingRestarts),
            new Invariant("majority-side-owns", RingInvariants::majoritySideOwns),
            new Invariant("available-without-quorum", RingInvariants::availableWithoutQuorum),
            new Invariant("unjoined-owns-nothing", RingInvariants::unjoinedOwnsNothing),
            new Invariant("only-participants", RingInvariants::onlyParticipants),
            new Invariant("successor-is-replica", RingInvariants::successorIsReplica));

    private RingInvariants() {}

    private static void singleOwner(History history, Checks checks) {
        for (List<Tenure> tenures : byKey(history, LEASED))
            for (int i = 1; i < tenures.size(); i++) {
                Tenure earlier = tenures.get(i - 1);
                Tenure later = tenures.get(i);
                checks.require(
                        earlier.to() <= later.from(),
                        later.gain(),
                        later.subject(),
                        () -> earlier.owner() + " still owns the key, until " + earlier.to());
            }
    }

    private static void tokenGrows(History history, Checks checks) {
        for (List<Tenure> tenures : byKey(history, LEASED))
            for (int i = 1; i < tenures.size(); i++) {
                Tenure earlier = tenures.get(i - 1);
                Tenure later = tenures.get(i);
                boolean holds = earlier.owner() == later.owner()
                        ? later.token() >= earlier.token()
                        : later.token() > earlier.token();
                boolean clockJumped =
                        history.events(ClockJumped.class).stream().anyMatch(jump -> jump.at() < later.from());
                checks.require(
                        holds || clockJumped && mayHaveLostVoters(history, later.from()),
                        later.gain(),
                        later.subject(),
                        () -> "the token of " + earlier.owner() + " was " + earlier.token());
            }
    }

    private static void tokenMeansLease(History history, Checks checks) {
        for (Event<Owns> event : history.events(Owns.class)) {
            Owns owns = event.fact();
            boolean hasLease = owns.owns() && owns.ring().equals(RingWorkload.LEASED);
            checks.require(
                    hasLease == (owns.token() != RingWorkload.NO_TOKEN),
                    event,
                    owns.key(),
                    () -> "token and ownership disagree");
        }
    }

    /** Returns whether a cold start waits for silent seeds and says so, or did until a moment ago. */
    private static boolean awaitsSeeds(History history, double at) {
        Map<Instance, Boolean> waits = new LinkedHashMap<>();
        for (Event<Warning> warning : history.events(Warning.class)) {
            if (warning.at() > at || warning.instance().endedAt < at - RESTART) continue;
            boolean saysSo = warning.fact().text().contains("waiting for seeds");
            if (saysSo || warning.at() < at - RESTART) waits.put(warning.instance(), saysSo);
        }
        return waits.containsValue(true);
    }

    private static void stoppedRingRestarts(History history, Checks checks) {
        for (Event<ForcedLeaves> forced : history.events(ForcedLeaves.class))
            for (List<Tenure> tenures : byKey(history, LEASED))
                checks.require(
                        isOwned(tenures, forced.at() + RESTART, owner -> true)
                                || awaitsSeeds(history, forced.at() + RESTART),
                        forced,
                        "Warning",
                        () -> "a key still has no owner");
    }

    private static void crashFailover(History history, Checks checks) {
        for (Event<Killed> kill : history.events(Killed.class)) {
            requireFailover(history, checks, LEASED, kill, CRASH_FAILOVER);
            requireFailover(
                    history,
                    checks,
                    OPEN,
                    kill,
                    Math.max(CRASH_FAILOVER, detectionSeconds(history, kill) + AFTER_DETECTION));
        }
    }

    private static void requireFailover(
            History history, Checks checks, List<String> rings, Event<Killed> kill, double seconds) {
        if (!history.isOnlyDisturbance(kill.at(), seconds)) return;
        for (List<Tenure> tenures : byKey(history, rings))
            requireShortGaps(checks, tenures, kill.at(), seconds, seconds);
    }

    /** Returns when the last member declared the killed process failed; 0 if none did. */
    private static double detectionSeconds(History history, Event<Killed> kill) {
        String victim = kill.instance().name;
        double restartedAt = history.events(Started.class).stream()
                .filter(start ->
                        start.at() >= kill.at() && start.instance().name.equals(victim))
                .mapToDouble(Event::at)
                .min()
                .orElse(Instance.NEVER);
        return history.events(DeclaredFailed.class).stream()
                .filter(declared -> declared.fact().member().equals(victim))
                .filter(declared -> declared.at() >= kill.at() && declared.at() < restartedAt)
                .mapToDouble(declared -> declared.at() - kill.at())
                .max()
                .orElse(0);
    }

    private static void leaveHandoff(History history, Checks checks) {
        for (List<Tenure> tenures : byKey(history, PROMPT))
            for (Call<Leave> leave : history.calls(Leave.class)) {
                double seconds = leave.caller.endedAt - leave.invokedAt + LEAVE_HANDOFF;
                if (!history.isOnlyDisturbance(leave.invokedAt, seconds)) continue;
                requireShortGaps(checks, tenures, leave.invokedAt, seconds, LEAVE_HANDOFF);
            }
    }

    private static void joinHandoff(History history, Checks checks) {
        for (List<Tenure> tenures : byKey(history, PROMPT))
            for (Event<Started> start : history.events(Started.class))
                if (history.isOnlyDisturbance(start.at(), JOIN_SECONDS))
                    requireShortGaps(checks, tenures, start.at(), JOIN_SECONDS - JOIN_HANDOFF, JOIN_HANDOFF);
    }

    /** Whenever the key loses its owner in a period, another process must own it soon after. */
    private static void requireShortGaps(
            Checks checks, List<Tenure> tenures, double from, double seconds, double limit) {
        for (Tenure ended : tenures) {
            if (ended.to() < from || ended.to() > from + seconds) continue;
            double next = tenures.stream()
                    .filter(tenure -> tenure.to() > ended.to())
                    .mapToDouble(Tenure::from)
                    .min()
                    .orElse(Instance.NEVER);
            checks.require(
                    next - ended.to() <= limit,
                    ended.gain(),
                    ended.subject(),
                    () -> "the key has no owner from " + ended.to() + " to " + next);
        }
    }

    private static void revokedBeforeAssigned(History history, Checks checks) {
        for (Event<Revoking> revoking : history.events(Revoking.class)) {
            double until = revoking.fact().until();
            boolean followsJoinOrLeave = history.events(Disturbance.class).stream()
                    .anyMatch(cause -> cause.at() <= revoking.at()
                            && cause.instance() != null
                            && (cause.at() == cause.instance().startedAt || cause.at() == cause.instance().closingAt)
                            && history.isOnlyDisturbance(cause.at(), until - cause.at()));
            if (!followsJoinOrLeave) continue;
            for (Tenure next :
                    Tenure.of(history, revoking.fact().ring(), revoking.fact().key()))
                if (next.owner() != revoking.instance() && next.to() > revoking.at())
                    checks.require(
                            next.from() >= until - 1e-6,
                            next.gain(),
                            next.subject(),
                            () -> "the listener of " + revoking.instance() + " runs until " + until);
        }
    }

    private static void everyKeyOwned(History history, Checks checks) {
        for (List<Tenure> tenures : byKey(history, PROMPT))
            for (Event<?> moment : healthyMoments(history)) {
                double at = moment.at() - 1e-6;
                long owners =
                        tenures.stream().filter(tenure -> tenure.covers(at)).count();
                boolean leased =
                        tenures.isEmpty() || tenures.getFirst().subject().contains(RingWorkload.LEASED);
                boolean stopped = leased
                        && owners == 0
                        && mayHaveLostVoters(history, at)
                        && hasLostNames(history, at)
                        && warns(history, at);
                String subject =
                        tenures.isEmpty() ? "Warning" : tenures.getFirst().subject();
                checks.require(
                        owners == 1 || stopped || leased && owners == 0 && awaitsSeeds(history, at),
                        moment,
                        subject,
                        () -> subject + " has " + owners + " owners");
            }
    }

    /** Returns the last events of healthy periods. */
    private static List<Event<?>> healthyMoments(History history) {
        List<Event<?>> moments = new ArrayList<>(history.events(Calm.class));
        moments.add(history.events().getLast());
        moments.removeIf(moment -> !history.isHealthy(moment.at(), moment.at()));
        return moments;
    }

    private static void majoritySideOwns(History history, Checks checks) {
        for (Event<Split> split : history.events(Split.class)) {
            List<Instance> side = split.fact().side();
            if (!history.isOnlyDisturbance(split.at(), split.fact().seconds() - 1)) continue;
            if (side.stream().filter(instance -> instance.opensRings).count() > tolerated(history)) continue;
            if (!split.fact().isRestConnected()) continue;
            for (List<Tenure> tenures : byKey(history, LEASED)) {
                if (!isOwned(tenures, split.at(), owner -> true)) continue;
                for (double after : List.of(CRASH_FAILOVER, split.fact().seconds() - 1))
                    checks.require(
                            isOwned(tenures, split.at() + after, owner -> !side.contains(owner)),
                            split,
                            tenures.getFirst().subject(),
                            () -> "no owner on the larger side after " + after + " s");
            }
        }
    }

    private static void availableWithoutQuorum(History history, Checks checks) {
        for (Event<SideFormed> formed : history.events(SideFormed.class)) {
            List<Instance> side = formed.fact().side();
            if (side.stream().noneMatch(instance -> instance.opensRings)) continue;
            for (List<Tenure> tenures : byKey(history, OPEN))
                checks.require(
                        isOwned(tenures, formed.at() + 2, side::contains),
                        formed,
                        tenures.isEmpty() ? "Owns" : tenures.getFirst().subject(),
                        () -> "a key has no owner on this side");
        }
    }

    private static boolean isOwned(List<Tenure> tenures, double at, Predicate<Instance> owner) {
        return tenures.stream().anyMatch(tenure -> tenure.covers(at) && owner.test(tenure.owner()));
    }

    private static void unjoinedOwnsNothing(History history, Checks checks) {
        if (history.events(Owns.class).isEmpty()) return;
        for (Event<StartedCutOff> start : history.events(StartedCutOff.class))
            checks.require(
                    history.events(Owns.class).stream()
                            .noneMatch(owns -> owns.instance() == start.instance()
                                    && owns.at() < start.fact().until()),
                    start,
                    start.instance().toString(),
                    () -> "it owns keys before it has reached a seed");
    }

    private static void onlyParticipants(History history, Checks checks) {
        for (Event<Replicas> replicas : history.events(Replicas.class))
            for (Instance instance : history.instances())
                if (!instance.opensRings)
                    checks.require(
                            !replicas.fact().members().contains(instance.name),
                            replicas,
                            instance.name,
                            () -> instance + " has not opened the ring");
    }

    private static void successorIsReplica(History history, Checks checks) {
        for (Event<Replicas> replicas : history.events(Replicas.class)) {
            Instance owner = replicas.instance();
            double end = Math.min(owner.closingAt, owner.endedAt);
            List<String> members = replicas.fact().members();
            if (owner.isRunning() || members.isEmpty() || !members.getFirst().equals(owner.name)) continue;
            Tenure.of(history, replicas.fact().ring(), replicas.fact().key()).stream()
                    .filter(tenure -> tenure.from() >= end)
                    .findFirst()
                    .filter(next -> history.isOnlyDisturbance(end, next.from() - end))
                    .ifPresent(next -> checks.require(
                            members.contains(next.owner().name),
                            next.gain(),
                            next.subject(),
                            () -> "the replicas were " + members));
        }
    }

    /** Returns whether enough participants ended between two healthy moments to have been a majority of the voters. */
    private static boolean mayHaveLostVoters(History history, double until) {
        int ended = cutOffAtStart(history).size();
        double previous = ended == 0 ? 0 : firstOwnedAt(history);
        List<Instance> byEnd = history.instances().stream()
                .filter(instance -> instance.opensRings && instance.endedAt <= until)
                .sorted(Comparator.comparingDouble(instance -> instance.endedAt))
                .toList();
        for (Instance instance : byEnd) {
            double since = previous;
            if (healthyMoments(history).stream()
                    .anyMatch(moment -> moment.at() > since && moment.at() <= instance.endedAt)) ended = 0;
            if (++ended > tolerated(history)) return true;
            previous = instance.endedAt;
        }
        return false;
    }

    private static double firstOwnedAt(History history) {
        return history.events(Owns.class).stream()
                .filter(event -> event.fact().token() != RingWorkload.NO_TOKEN)
                .mapToDouble(Event::at)
                .min()
                .orElse(Instance.NEVER);
    }

    /** Returns the running participants that had been declared failed when the ring started, which may not be voters. */
    private static Set<String> cutOffAtStart(History history) {
        double startedAt = firstOwnedAt(history);
        Set<String> names = new HashSet<>();
        if (startedAt == Instance.NEVER || history.isHealthy(startedAt, startedAt)) return names;
        for (Instance instance : history.instances())
            if (instance.opensRings && instance.endedAt > startedAt)
                for (Event<Cluster.DeclaredFailed> event : history.events(Cluster.DeclaredFailed.class))
                    if (event.fact().member().equals(instance.name)
                            && instance.startedAt <= event.at()
                            && event.at() <= startedAt) names.add(instance.name);
        return names;
    }

    /**
     * Returns the participants that were cut off when another restarted under its name, since the ring last had owners in
     * a healthy cluster. The others may have recovered the ring without them.
     */
    private static Set<String> cutOffAtRecovery(History history, double at) {
        double since = healthyMoments(history).stream()
                .mapToDouble(Event::at)
                .filter(moment -> moment < at
                        && byKey(history, LEASED).stream()
                                .anyMatch(tenures -> isOwned(tenures, moment - 1e-6, owner -> true)))
                .max()
                .orElse(0);
        Set<String> names = new HashSet<>();
        for (Event<Cluster.DeclaredFailed> event : history.events(Cluster.DeclaredFailed.class)) {
            Instance declarer = event.instance();
            boolean hasRestarted = declarer.opensRings
                    && declarer.startedAt > since
                    && history.instances().stream()
                            .anyMatch(earlier ->
                                    earlier.name.equals(declarer.name) && earlier.endedAt <= declarer.startedAt);
            if (!hasRestarted || event.at() > at) continue;
            for (Instance other : history.instances())
                if (other.opensRings && other.name.equals(event.fact().member()) && other.endedAt > event.at())
                    names.add(other.name);
        }
        return names;
    }

    /**
     * Returns whether enough participants have ended for good, without a restart under their names, to stop a ring. Until
     * the ring has had an owner, it may have started without a participant, whose restart then replaces no voter.
     */
    private static boolean hasLostNames(History history, double at) {
        Set<String> lost = new HashSet<>();
        double firstOwnedAt = firstOwnedAt(history);
        for (Instance instance : history.instances()) {
            if (!instance.opensRings || instance.startedAt > at) continue;
            if (instance.endedAt <= at) lost.add(instance.name);
            else if (firstOwnedAt <= at) lost.remove(instance.name);
        }
        lost.addAll(cutOffAtStart(history));
        lost.addAll(cutOffAtRecovery(history, at));
        return lost.size() > tolerated(history);
    }

    /** Returns how many participants can fail without taking a majority of the voters with them. */
    private static int tolerated(History history) {
        return (history.plan().participants() - 1) / 2;
    }

    private static boolean warns(History history, double at) {
        Map<Instance, String> latest = new LinkedHashMap<>();
        for (Event<Warning> warning : history.events(Warning.class))
            if (warning.at() <= at && warning.instance().endedAt >= at)
                latest.put(warning.instance(), warning.fact().text());
        return latest.values().stream().anyMatch(text -> !text.isEmpty());
    }

    private static List<List<Tenure>> byKey(History history, List<String> rings) {
        List<List<Tenure>> all = new ArrayList<>();
        if (history.plan().has(Plan.Feature.RINGS))
            for (String ring : rings) for (String key : RingWorkload.KEYS) all.add(Tenure.of(history, ring, key));
        return all;
    }
}
