package dev.grapevine.history;

import dev.grapevine.NodeHealth.Feature;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/** Health as a detector of failed operations. That its alarms end is up to {@link NetworkInvariants}. */
final class HealthInvariants {
    static final double SAMPLE_INTERVAL = 1;
    private static final double DETECTION = 30;
    private static final double MAX_PAUSE = 5; // between two calls of one series

    /** What the processes that run report together; recorded when it changes. */
    record Alarms(Set<Feature> features) {
        static void sample(Cluster cluster) {
            Set<Feature> features = EnumSet.noneOf(Feature.class);
            for (Instance instance : cluster.history.running())
                if (!instance.frozen)
                    instance.node.health().reasons().forEach(reason -> features.add(reason.feature()));
            List<Event<Alarms>> earlier = cluster.history.events(Alarms.class);
            if (earlier.isEmpty() || !earlier.getLast().fact().features.equals(features))
                cluster.history.add(null, new Alarms(features));
        }
    }

    private record Series(Instance caller, Object target) {}

    static final List<Invariant> ALL =
            List.of(new Invariant("failures-are-reported", HealthInvariants::failuresAreReported));

    private HealthInvariants() {}

    private static void failuresAreReported(History history, Checks checks) {
        check(history, checks, StateWorkload.Await.class, StateWorkload.Await::reach, Set.of(Feature.STATE));
        check(history, checks, Cluster.InitialSync.class, sync -> "", Set.of(Feature.STATE));
        check(history, checks, TopicWorkload.AwaitReceipts.class, wait -> "", Set.of(Feature.TOPICS));
        check(history, checks, RpcWorkload.Ask.class, RpcWorkload.Ask::member, Set.of(Feature.RPC));
        check(
                history,
                checks,
                RpcWorkload.AskOwner.class,
                RpcWorkload.AskOwner::ring,
                Set.of(Feature.RPC, Feature.RINGS));
        unownedKeysAreReported(history, checks);
    }

    /** Judges each call that ends a series of failures of 30 s, unless a success follows before the next sample. */
    private static <T> void check(
            History history, Checks checks, Class<T> type, Function<T, Object> target, Set<Feature> features) {
        Map<Series, List<Call<T>>> all = new LinkedHashMap<>();
        for (Call<T> call : history.calls(type))
            all.computeIfAbsent(new Series(call.caller, target.apply(call.operation)), series -> new ArrayList<>())
                    .add(call);
        for (List<Call<T>> calls : all.values()) {
            double since = 0;
            double until = -Instance.NEVER;
            for (Call<T> call : calls) {
                if (call.error == null) continue;
                if (call.invokedAt > until + MAX_PAUSE) since = call.invokedAt;
                until = Math.max(until, call.endedAt);
                double from = call.endedAt - DETECTION;
                double to = call.endedAt + SAMPLE_INTERVAL;
                if (since <= from
                        && isAwake(history, call.caller, from, to)
                        && calls.stream()
                                .noneMatch(other -> other.succeeded() && other.endedAt >= from && other.endedAt <= to))
                    checks.require(
                            isReported(history, features, call.endedAt),
                            call.invocation,
                            call.caller.name,
                            () -> "nobody reports " + features + " at " + call.endedAt + " s: " + call.outcome());
            }
        }
    }

    private static void unownedKeysAreReported(History history, Checks checks) {
        Map<String, List<Event<RingWorkload.Owns>>> byKey = new LinkedHashMap<>();
        for (Event<RingWorkload.Owns> change : history.events(RingWorkload.Owns.class))
            byKey.computeIfAbsent(change.fact().ring() + change.fact().key(), key -> new ArrayList<>())
                    .add(change);
        for (List<Event<RingWorkload.Owns>> changes : byKey.values()) {
            Set<Instance> owners = new HashSet<>();
            for (int i = 0; i < changes.size(); i++) {
                Event<RingWorkload.Owns> change = changes.get(i);
                if (change.fact().owns()) owners.add(change.instance());
                else owners.remove(change.instance());
                double end = i + 1 < changes.size() ? changes.get(i + 1).at() : history.end();
                for (double next = change.at() + DETECTION;
                        owners.isEmpty() && next + SAMPLE_INTERVAL < end;
                        next += DETECTION) {
                    double at = next;
                    if (history.instances().stream()
                            .anyMatch(instance -> instance.opensRings
                                    && isAwake(history, instance, at - DETECTION, at + SAMPLE_INTERVAL)))
                        checks.require(
                                isReported(history, Set.of(Feature.RINGS), at),
                                change,
                                change.fact().key(),
                                () -> "it has no owner at " + at + " s, and nobody reports that");
                }
            }
        }
    }

    private static boolean isAwake(History history, Instance instance, double from, double to) {
        return to < history.end()
                && instance.runsThroughout(from, to)
                && history.events(History.Resumed.class).stream()
                        .noneMatch(pause -> pause.instance() == instance
                                && pause.at() >= from
                                && pause.fact().frozenSince() <= to);
    }

    /** Looks at the samples just before and after a time. */
    private static boolean isReported(History history, Set<Feature> features, double at) {
        for (Event<Alarms> alarms : history.events(Alarms.class).reversed()) {
            if (alarms.at() <= at + SAMPLE_INTERVAL && !Collections.disjoint(alarms.fact().features, features))
                return true;
            if (alarms.at() <= at) break;
        }
        return false;
    }
}
