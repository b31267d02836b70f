package dev.grapevine.history;

import dev.grapevine.history.ExpiryWorkload.Applied;
import dev.grapevine.history.ExpiryWorkload.Clock;
import dev.grapevine.history.ExpiryWorkload.Kind;
import dev.grapevine.history.ExpiryWorkload.Listened;
import dev.grapevine.history.ExpiryWorkload.Put;
import dev.grapevine.history.ExpiryWorkload.Shown;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/** Values with a time to live. */
final class ExpiryInvariants {
    static final List<Invariant> ALL = List.of(
            new Invariant("expires-on-time", ExpiryInvariants::expiresOnTime),
            new Invariant("expires-no-earlier", ExpiryInvariants::expiresNoEarlier),
            new Invariant("never-revived", ExpiryInvariants::neverRevived),
            new Invariant("expiry-uncovers-nothing", ExpiryInvariants::expiryUncoversNothing),
            new Invariant("expiry-spares-others", ExpiryInvariants::expirySparesOthers),
            new Invariant("listener-sees-expiry", ExpiryInvariants::listenerSeesExpiry));

    private static final long ROUNDING_MILLIS = 100; // a node extrapolates its wall clock between readings
    private static final double NOTICE_SECONDS = 2; // until a node has noticed a clock step, or synced its disk

    /** A write that has completed, and the range of its writer's clock meanwhile. */
    private record Write(Call<Put> call, long fromMillis, long toMillis) {
        Put put() {
            return call.operation;
        }
    }

    private ExpiryInvariants() {}

    private static void expiresOnTime(History history, Checks checks) {
        Map<String, Write> writes = writes(history);
        for (Event<Shown> shown : history.events(Shown.class))
            for (String value : shown.fact().values()) {
                Write write = writes.get(value);
                if (write == null || write.put().ttlMillis() == 0) continue;
                long lateMillis =
                        shown.fact().wallMillis() - write.toMillis - write.put().ttlMillis();
                checks.require(
                        lateMillis <= ROUNDING_MILLIS,
                        shown,
                        value,
                        () -> value + " is overdue by " + lateMillis + " ms");
            }
    }

    private static void expiresNoEarlier(History history, Checks checks) {
        Map<String, Write> writes = writes(history);
        Set<String> contested = history.calls(Put.class).stream()
                .filter(call -> call.operation.kind() == Kind.LWW && call.operation.ttlMillis() == 0)
                .map(call -> call.operation.key())
                .collect(Collectors.toSet());
        Map<Instance, Set<String>> previous = new HashMap<>();
        for (Event<Shown> shown : history.events(Shown.class)) {
            for (String value : previous.getOrDefault(shown.instance(), Set.of())) {
                Write write = writes.get(value);
                if (write == null
                        || shown.fact().values().contains(value)
                        || contested.contains(write.put().key())) continue;
                Instance writer = write.call.caller;
                boolean isGone = !writer.runsThroughout(write.call.invokedAt, shown.at())
                        || history.events(Cluster.DeclaredFailed.class).stream()
                                .anyMatch(failed -> failed.at() < shown.at()
                                        && failed.fact().member().equals(writer.name));
                if (isGone && write.put().kind() == Kind.NODE_STATE) continue;
                // The reader's own clock, two other clocks, or the writer's monotonic one must have reached the
                // deadline.
                double from = write.call.invokedAt;
                long clock = latestClock(history, from, shown.at(), other -> other == shown.instance());
                clock = Math.max(clock, write.fromMillis + (long) (1100 * (shown.at() - from)));
                long deadline = write.fromMillis + write.put().ttlMillis();
                long earlyMillis = deadline
                        - (clock >= deadline ? clock : Math.max(clock, secondLatestClock(history, from, shown.at())));
                checks.require(
                        earlyMillis <= ROUNDING_MILLIS,
                        shown,
                        value,
                        () -> value + " ended " + earlyMillis + " ms early");
            }
            previous.put(shown.instance(), shown.fact().values());
        }
    }

    private static void neverRevived(History history, Checks checks) {
        Map<String, Write> writes = writes(history);
        Map<String, Map<String, Double>> goneByName = new HashMap<>(); // when each value vanished
        Map<String, Instance> lastByName = new HashMap<>();
        for (Event<Cluster.Started> start : history.events(Cluster.Started.class)) {
            Instance instance = start.instance();
            Instance before = lastByName.put(instance.name, instance);
            Map<String, Double> gone = goneByName.computeIfAbsent(instance.name, name -> new HashMap<>());
            gone.entrySet()
                    .removeIf(entry -> !start.fact().keptDisk()
                            || entry.getValue() > before.endedAt - NOTICE_SECONDS
                            || writes.get(entry.getKey()).put().kind()
                                    == Kind.NODE_STATE); // that of others is not stored
            Set<String> previous = Set.of();
            for (Event<Shown> shown : history.events(Shown.class)) {
                if (shown.instance() != instance) continue;
                for (String value : shown.fact().values())
                    checks.require(
                            !gone.containsKey(value), shown, value, () -> value + " was gone at " + gone.get(value));
                for (String value : previous) {
                    Write write = writes.get(value);
                    if (write == null || shown.fact().values().contains(value)) continue;
                    // Node state also vanishes while its member restarts.
                    if (write.put().kind() != Kind.NODE_STATE || write.call.caller.isRunning())
                        gone.put(value, shown.at());
                }
                previous = shown.fact().values();
            }
        }
    }

    private static void expiryUncoversNothing(History history, Checks checks) {
        Map<String, Write> writes = writes(history);
        for (Write permanent : writes.values()) {
            Write expiring = rival(permanent, writes);
            if (expiring == null || permanent.put().kind() != Kind.LWW) continue;
            if (!expiring.call.caller.isRunning() || !isNewer(history, expiring, permanent)) continue;
            String value = permanent.put().value();
            for (Event<Shown> end : finalReads(history))
                checks.require(!end.fact().values().contains(value), end, value, () -> "the older " + value + " shows");
        }
    }

    private static void expirySparesOthers(History history, Checks checks) {
        Map<String, Write> writes = writes(history);
        for (Write permanent : writes.values()) {
            Write expiring = rival(permanent, writes);
            if (expiring == null || !permanent.call.caller.isRunning()) continue;
            if (permanent.put().kind() == Kind.LWW && !isNewer(history, permanent, expiring)) continue;
            String value = permanent.put().value();
            for (Event<Shown> end : finalReads(history))
                checks.require(end.fact().values().contains(value), end, value, () -> value + " is missing");
        }
    }

    private static void listenerSeesExpiry(History history, Checks checks) {
        for (Event<Listened> end : history.events(Listened.class))
            checks.require(
                    end.fact().read().equals(end.fact().told()),
                    end,
                    "Listened",
                    () -> "the listener differs from a read");
    }

    /** Returns the completed writes by value. */
    private static Map<String, Write> writes(History history) {
        Map<String, Long> applied = new HashMap<>();
        for (Event<Applied> event : history.events(Applied.class))
            applied.put(event.fact().value(), event.fact().wallMillis());
        Map<String, Write> writes = new LinkedHashMap<>();
        for (Call<Put> call : history.calls(Put.class)) {
            if (!call.succeeded()) continue;
            long start = call.operation.wallMillis();
            long end = applied.get(call.operation.value());
            writes.put(call.operation.value(), new Write(call, Math.min(start, end), Math.max(start, end)));
        }
        return writes;
    }

    /** Returns the expiring write to the key of a permanent one; null if there is none. */
    private static Write rival(Write write, Map<String, Write> writes) {
        return write.put().ttlMillis() == 0 ? writes.get(write.put().key() + "e") : null;
    }

    /** Returns whether a write's timestamp must be the higher one: it lies between its writer's wall clock and the fastest one. */
    private static boolean isNewer(History history, Write write, Write other) {
        return write.fromMillis > latestClock(history, 0, other.call.endedAt, any -> true) + ROUNDING_MILLIS;
    }

    /** Returns a time that the wall clock of none of these processes has passed in a period. */
    private static long latestClock(History history, double from, double to, Predicate<Instance> processes) {
        Predicate<Event<?>> counts =
                event -> event.at() >= from - NOTICE_SECONDS && event.at() <= to && processes.test(event.instance());
        long latest = LongStream.concat(
                        history.events(Clock.class).stream()
                                .filter(counts)
                                .mapToLong(event -> event.fact().wallMillis()),
                        history.events(Nemesis.ClockJumped.class).stream()
                                .filter(counts)
                                .mapToLong(event -> event.fact().toMillis()))
                .max()
                .orElse(Long.MAX_VALUE / 2);
        return latest + (long) (1100 * ExpiryWorkload.SAMPLE_INTERVAL); // until the next sample, with drift
    }

    private static long secondLatestClock(History history, double from, double to) {
        return history.events(Clock.class).stream()
                .filter(event -> event.at() >= from && event.at() <= to)
                .map(Event::instance)
                .distinct()
                .map(process -> latestClock(history, from, to, other -> other == process))
                .sorted(Comparator.reverseOrder())
                .skip(1)
                .findFirst()
                .orElse(0L);
    }

    private static Collection<Event<Shown>> finalReads(History history) {
        Map<Instance, Event<Shown>> last = new LinkedHashMap<>();
        for (Event<Shown> shown : history.events(Shown.class))
            if (shown.instance().isRunning()) last.put(shown.instance(), shown);
        return last.values();
    }
}
