package dev.grapevine.testkit.guarantees;

import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.testkit.guarantees.ExpiryWorkload.Appeared;
import dev.grapevine.testkit.guarantees.ExpiryWorkload.Applied;
import dev.grapevine.testkit.guarantees.ExpiryWorkload.Cache;
import dev.grapevine.testkit.guarantees.ExpiryWorkload.Kind;
import dev.grapevine.testkit.guarantees.ExpiryWorkload.Listened;
import dev.grapevine.testkit.guarantees.ExpiryWorkload.Put;
import dev.grapevine.testkit.guarantees.ExpiryWorkload.Remains;
import dev.grapevine.testkit.guarantees.ExpiryWorkload.Vanished;
import dev.grapevine.testkit.history.Call;
import dev.grapevine.testkit.history.Checks;
import dev.grapevine.testkit.history.Disturbance.Cause;
import dev.grapevine.testkit.history.Event;
import dev.grapevine.testkit.history.History;
import dev.grapevine.testkit.history.Instance;
import dev.grapevine.testkit.history.Invariant;
import dev.grapevine.testkit.history.Lifecycle;
import dev.grapevine.testkit.history.Pod;
import dev.grapevine.testkit.history.Setup.Option;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Values with a time to live. */
final class ExpiryInvariants {
    static final List<Invariant> ALL = List.of(
            new Invariant("expires-on-time", ExpiryInvariants::expiresOnTime),
            new Invariant(
                    "expires-no-earlier", (history, checks) -> expiresNoEarlier(history, checks, instance -> instance)),
            new Invariant(
                    "one-machine-expires-nothing",
                    (history, checks) -> expiresNoEarlier(
                            history, checks, instance -> instance.pod().machine())),
            new Invariant("never-revived", ExpiryInvariants::neverRevived),
            new Invariant("expiry-uncovers-nothing", ExpiryInvariants::expiryUncoversNothing),
            new Invariant("expiry-spares-others", ExpiryInvariants::expirySparesOthers),
            new Invariant("listener-sees-expiry", ExpiryInvariants::listenerSeesExpiry),
            new Invariant("expiry-frees-quota", ExpiryInvariants::expiryFreesQuota));

    private static final long ROUNDING_MILLIS = 100; // a node extrapolates its wall clock between readings
    private static final double FASTEST_CLOCK = 1_100; // milliseconds per second
    private static final double TAKEOVER_SECONDS = 10_000 / FASTEST_CLOCK; // that others leave a purge to the writer

    /** A write that has completed, and the range of its writer's clock meanwhile. */
    private record Write(Call<Put> call, long fromMillis, long toMillis) {
        Put put() {
            return call.operation();
        }
    }

    private ExpiryInvariants() {}

    private static void expiresOnTime(History history, Checks checks) {
        Map<String, Write> writes = writes(history);
        for (Event<Vanished> event : history.events(Vanished.class))
            requireOnTime(
                    checks,
                    event,
                    writes.get(event.fact().value()),
                    event.fact().shownMillis());
        for (Event<Remains> event : history.events(Remains.class))
            requireOnTime(
                    checks,
                    event,
                    writes.get(event.fact().value()),
                    event.fact().shownMillis());
    }

    private static void requireOnTime(Checks checks, Event<?> event, @Nullable Write write, long shownMillis) {
        if (write == null || write.put().ttlMillis() == 0) return;
        long lateMillis = shownMillis - write.toMillis - write.put().ttlMillis();
        checks.require(
                lateMillis <= ROUNDING_MILLIS,
                event.at(),
                write.put().value(),
                () -> event.instance() + " showed " + write.put().value() + " for " + lateMillis + " ms too long");
    }

    /** @param clock tells which processes count as one clock */
    private static void expiresNoEarlier(History history, Checks checks, Function<Instance, Object> clock) {
        Map<String, Write> writes = writes(history);
        Set<String> contested = history.calls(Put.class).stream()
                .filter(call ->
                        call.operation().kind() == Kind.LWW && call.operation().ttlMillis() == 0)
                .map(call -> call.operation().key())
                .collect(Collectors.toSet());
        for (Event<Vanished> gone : history.events(Vanished.class)) {
            Write write = writes.get(gone.fact().value());
            if (write == null
                    || write.put().ttlMillis() == 0
                    || contested.contains(write.put().key())) continue;
            double from = write.call.invokedAt();
            if (write.put().kind() == Kind.NODE_STATE && !history.isHealthy(from, gone.at()))
                continue; // it goes with its member
            long deadline = write.fromMillis + write.put().ttlMillis() - ROUNDING_MILLIS;
            // The writer's monotonic clock, the reader's wall clock or two others must have reached the deadline.
            boolean isDue = write.fromMillis + FASTEST_CLOCK * (gone.at() - from) >= deadline
                    || gone.fact().wallMillis() >= deadline
                    || latestClock(history, gone.instance(), from, gone.at()) >= deadline
                    || history.instances().stream()
                                    .filter(other -> latestClock(history, other, from, gone.at()) >= deadline)
                                    .map(clock)
                                    .distinct()
                                    .count()
                            > 1
                    || history.instances().stream().anyMatch(other -> {
                        double seenBy = lastAlone(history, other, gone.at()) - TAKEOVER_SECONDS;
                        return seenBy >= from && latestClock(history, other, from, seenBy) >= deadline;
                    });
            checks.require(
                    isDue || ColdStarts.excusesSetAside(history, checks),
                    gone.at(),
                    write.put().value(),
                    () -> write.put().value() + " ended "
                            + (deadline - gone.fact().wallMillis()) + " ms early on " + gone.instance());
        }
    }

    /**
     * Returns the last moment up to {@code to} at which a process listed no node of another machine, not even a failed
     * one. To itself it is then a cluster on one host, whose clock decides.
     */
    private static double lastAlone(History history, Instance process, double to) {
        Set<String> neighbors = history.instances().stream()
                .filter(other -> other.pod().machine() == process.pod().machine())
                .map(Instance::name)
                .collect(Collectors.toSet());
        Set<String> listed = new HashSet<>();
        double aloneUntil = process.startedAt();
        for (Event<MemberWorkload.Sees> seen : history.events(MemberWorkload.Sees.class)) {
            String name = seen.fact().member();
            if (seen.instance() != process || seen.at() > to || neighbors.contains(name)) continue;
            if (listed.isEmpty()) aloneUntil = seen.at();
            MembershipEvent.Kind change = seen.fact().change();
            if (change == MembershipEvent.Kind.LEFT || change == MembershipEvent.Kind.REAPED) listed.remove(name);
            else listed.add(name);
        }
        return listed.isEmpty() ? Math.min(to, process.endedAt()) : aloneUntil;
    }

    /** Returns a time that the wall clock of a process has not passed in a period; 0 if it did not run then. */
    private static long latestClock(History history, Instance process, double from, double to) {
        if (process.startedAt() > to || process.endedAt() < from) return 0;
        double since = process.startedAt();
        long millis = process.startedAtMillis();
        long latest = 0;
        double drifting = history.disturbances(0, to, Cause.DRIFT).stream()
                .mapToDouble(fault -> Math.min(fault.to(), to) - fault.from())
                .sum();
        for (Event<Lifecycle.ClockJumped> jump : history.events(Lifecycle.ClockJumped.class)) {
            if (jump.instance() != process || jump.at() > to) continue;
            if (jump.at() >= from - ExpiryWorkload.NOTICE_SECONDS)
                latest = Math.max(
                        latest, jump.fact().fromMillis() + (long) (FASTEST_CLOCK * ExpiryWorkload.NOTICE_SECONDS));
            since = jump.at();
            millis = jump.fact().toMillis();
        }
        return Math.max(
                latest,
                millis
                        + (long) (1_000 * (Math.min(to, process.endedAt()) - since)
                                + (FASTEST_CLOCK - 1_000) * drifting));
    }

    private static boolean hasReaped(History history, Instance member, Instance other, double from, double to) {
        boolean isReaped = false;
        for (Event<MemberWorkload.Sees> seen : history.events(MemberWorkload.Sees.class)) {
            if (seen.instance() != member || !seen.fact().member().equals(other.name())) continue;
            if (seen.at() > to || isReaped && seen.at() >= from) break;
            isReaped = seen.fact().change() == MembershipEvent.Kind.LEFT
                    || seen.fact().change() == MembershipEvent.Kind.REAPED;
        }
        return isReaped;
    }

    private static void neverRevived(History history, Checks checks) {
        Map<String, Write> writes = writes(history);
        Map<String, List<Event<Vanished>>> vanished = history.events(Vanished.class).stream()
                .collect(Collectors.groupingBy(gone -> gone.fact().value()));
        for (Event<Appeared> shown : history.events(Appeared.class)) {
            Write write = writes.get(shown.fact().value());
            if (write == null || write.put().ttlMillis() == 0) continue;
            boolean isNodeState = write.put().kind() == Kind.NODE_STATE;
            // A member that restarts from its disk writes its node state anew.
            if (isNodeState && write.call.caller().endedAt() < shown.at()) continue;
            Optional<Event<Vanished>> before = vanished.getOrDefault(write.put().value(), List.of()).stream()
                    .filter(gone -> gone.at() < shown.at())
                    // Node state also vanishes with its member, and that of others is not stored.
                    .filter(gone -> !isNodeState
                            || gone.fact().wallMillis()
                                    > write.toMillis + write.put().ttlMillis() + ROUNDING_MILLIS)
                    .filter(gone -> gone.instance() == shown.instance()
                            || !isNodeState && isOnDisk(history, gone, shown.instance()))
                    // A reader that reaps a member forgets its node state, and fetches it anew if the member returns.
                    .filter(gone -> !isNodeState
                            || !hasReaped(history, shown.instance(), write.call.caller(), gone.at(), shown.at()))
                    .findFirst();
            checks.require(
                    before.isEmpty() || ColdStarts.excusesSetAside(history, checks),
                    shown.at(),
                    write.put().value(),
                    () -> write.put().value() + " has returned to " + shown.instance());
        }
    }

    private static boolean isOnDisk(History history, Event<Vanished> gone, Instance later) {
        return later.pod().disk() != Pod.NO_DISK
                && gone.instance().pod().disk() == later.pod().disk()
                && gone.instance().wasAwake(gone.at(), gone.at() + ExpiryWorkload.NOTICE_SECONDS)
                && !history.had(gone.instance().startedAt(), gone.instance().endedAt(), Cause.DISK);
    }

    private static void expiryUncoversNothing(History history, Checks checks) {
        Map<String, Write> writes = writes(history);
        for (Write permanent : writes.values()) {
            Write expiring = rival(permanent, writes);
            if (expiring == null || permanent.put().kind() != Kind.LWW) continue;
            if (expiring.call.caller().isRunning() && isNewer(history, expiring, permanent))
                requireShown(history, checks, permanent, false);
        }
    }

    private static void expirySparesOthers(History history, Checks checks) {
        Map<String, Write> writes = writes(history);
        for (Write permanent : writes.values()) {
            Write expiring = rival(permanent, writes);
            if (expiring == null || !permanent.call.caller().isRunning()) continue;
            if (permanent.put().kind() != Kind.LWW || isNewer(history, permanent, expiring))
                requireShown(history, checks, permanent, true);
        }
    }

    private static void requireShown(History history, Checks checks, Write write, boolean mustShow) {
        String value = write.put().value();
        for (Event<Listened> end : Values.finalReads(history, Listened.class)) {
            boolean shows = history.events(Remains.class).stream()
                    .anyMatch(kept -> kept.instance() == end.instance()
                            && kept.fact().value().equals(value));
            checks.require(
                    shows == mustShow || ColdStarts.excusesSetAside(history, checks),
                    write.call.invokedAt(),
                    write.put().key(),
                    () -> end.instance() + (shows ? " shows the older " : " lacks ") + value);
        }
    }

    private static void listenerSeesExpiry(History history, Checks checks) {
        for (Event<Listened> end : Values.finalReads(history, Listened.class))
            checks.require(
                    end.fact().read().equals(end.fact().told()),
                    end.at(),
                    "Listened",
                    () -> "the listener of " + end.instance() + " differs from a read");
    }

    private static void expiryFreesQuota(History history, Checks checks) {
        if (history.had(0, history.now(), Cause.CLOCK, Cause.DRIFT)
                || history.setup().has(Option.LARGE_STATE)) return;
        for (Call<Cache> write : history.calls(Cache.class))
            checks.require(
                    write.failure()
                                    .filter(failure -> failure.message().contains("quota"))
                                    .isEmpty()
                            || isCacheFull(history, write.invokedAt(), write.endedAt()),
                    write.invokedAt(),
                    write.operation().key(),
                    write::toString);
    }

    /** Returns whether the values that were unexpired at some time of a period fill the quota. */
    static boolean isCacheFull(History history, double from, double to) {
        return history.calls(Cache.class).stream()
                        .filter(write -> write.succeeded()
                                && write.invokedAt() <= to
                                && write.endedAt() + ExpiryWorkload.CACHED_SECONDS >= from)
                        .count()
                >= ExpiryWorkload.CACHE_CAPACITY;
    }

    /** Returns the completed writes by value. */
    private static Map<String, Write> writes(History history) {
        Map<String, Long> applied = new HashMap<>();
        for (Event<Applied> event : history.events(Applied.class))
            applied.put(event.fact().value(), event.fact().wallMillis());
        Map<String, Write> writes = new LinkedHashMap<>();
        for (Call<Put> call : history.calls(Put.class)) {
            Long end = applied.get(call.operation().value());
            if (end == null) continue;
            long from = Math.min(call.operation().wallMillis(), end);
            long to = Math.max(call.operation().wallMillis(), end);
            // The node may not have noticed a step of its clock yet.
            for (Event<Lifecycle.ClockJumped> jump : history.events(Lifecycle.ClockJumped.class)) {
                if (jump.instance() != call.caller()
                        || jump.at() > call.endedAt()
                        || jump.at() < call.invokedAt() - ExpiryWorkload.NOTICE_SECONDS) continue;
                from = Math.min(from, jump.fact().fromMillis());
                to = Math.max(to, jump.fact().fromMillis() + (long) (FASTEST_CLOCK * (call.endedAt() - jump.at())));
            }
            writes.put(call.operation().value(), new Write(call, from, to));
        }
        return writes;
    }

    /** Returns the expiring write to the key of a permanent one; null if there is none. */
    private static @Nullable Write rival(Write write, Map<String, Write> writes) {
        return write.put().ttlMillis() == 0 ? writes.get(write.put().key() + "e") : null;
    }

    /** Returns whether a write's timestamp must be the higher one: it lies between its writer's wall clock and the fastest one. */
    private static boolean isNewer(History history, Write write, Write other) {
        return history.instances().stream()
                .allMatch(
                        any -> write.fromMillis > latestClock(history, any, 0, other.call.endedAt()) + ROUNDING_MILLIS);
    }
}
