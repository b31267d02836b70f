package dev.grapevine.testkit.guarantees;

import dev.grapevine.testkit.guarantees.RegisterWorkload.Merge;
import dev.grapevine.testkit.guarantees.RegisterWorkload.Put;
import dev.grapevine.testkit.guarantees.SessionWorkload.Login;
import dev.grapevine.testkit.guarantees.SessionWorkload.Logout;
import dev.grapevine.testkit.history.Call;
import dev.grapevine.testkit.history.Checks;
import dev.grapevine.testkit.history.Disturbance.Cause;
import dev.grapevine.testkit.history.Event;
import dev.grapevine.testkit.history.History;
import dev.grapevine.testkit.history.Instance;
import dev.grapevine.testkit.history.Invariant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** How maps, sets and node state merge. */
final class CrdtInvariants {
    /** Timestamps count milliseconds, and a node extrapolates its wall clock between readings. */
    private static final double CLOCK_ERROR = 0.1;

    static final List<Invariant> ALL = List.of(
            new Invariant("replicas-converge", CrdtInvariants::replicasConverge),
            new Invariant("later-write-wins", CrdtInvariants::laterWriteWins),
            new Invariant("values-do-not-vanish", CrdtInvariants::valuesDoNotVanish),
            new Invariant("deletes-stay-deleted", CrdtInvariants::deletesStayDeleted),
            new Invariant("deletes-spare-later-writes", CrdtInvariants::deletesSpareLaterWrites),
            new Invariant("observed-remove", CrdtInvariants::observedRemove),
            new Invariant("siblings-kept", CrdtInvariants::siblingsKept),
            new Invariant("listener-gets-latest", CrdtInvariants::listenerGetsLatest),
            new Invariant("services-follow-members", CrdtInvariants::servicesFollowMembers),
            Timed.invariant("tombstones-are-collected", CrdtInvariants::tombstonesAreCollected));

    private CrdtInvariants() {}

    private static void replicasConverge(History history, Checks checks) {
        Map<String, Event<Contents>> firsts = new HashMap<>();
        for (Event<Contents> read : Values.finalReads(history, Contents.class)) {
            Event<Contents> first = firsts.putIfAbsent(read.fact().collection(), read);
            if (first == null) continue;
            String key = Stream.concat(
                            first.fact().entries().keySet().stream(), read.fact().entries().keySet().stream())
                    .filter(any -> !first.fact().get(any).equals(read.fact().get(any)))
                    .findFirst()
                    .orElse("");
            checks.require(
                    key.isEmpty(),
                    read.at(),
                    key,
                    () -> "in " + read.fact().collection() + ", " + key + " is \""
                            + read.fact().get(key) + "\" on " + read.instance() + " and \""
                            + first.fact().get(key) + "\" on " + first.instance());
        }
    }

    private static void laterWriteWins(History history, Checks checks) {
        Map<String, Call<Put>> last = new HashMap<>();
        Map<String, Double> lastButOneAt = new HashMap<>();
        for (Call<Put> put : history.calls(Put.class)) {
            Call<Put> before = last.put(put.operation().register(), put);
            if (before != null) lastButOneAt.put(put.operation().register(), before.invokedAt());
        }
        boolean clocksAgree = !history.had(0, history.now(), Cause.CLOCK, Cause.DRIFT);
        List<Event<Contents>> ends = Contents.of(history, RegisterWorkload.REGISTERS);
        for (Call<Put> put : Values.ofSurvivors(history, Put.class))
            for (Event<Contents> end : ends) {
                String register = put.operation().register();
                String shown = end.fact().get(register);
                double lead = put.invokedAt() - lastButOneAt.getOrDefault(register, 0.0);
                boolean mustWin = put.equals(last.get(register)) && clocksAgree && lead > CLOCK_ERROR;
                checks.require(
                        (mustWin
                                        ? shown.equals(put.operation().value())
                                        : !shown.equals(put.operation().previous()))
                                || ColdStarts.excusesSetAside(history, checks),
                        put.invokedAt(),
                        register,
                        () -> end.instance() + " ends with " + shown + " although " + put);
            }
    }

    private static void valuesDoNotVanish(History history, Checks checks) {
        Set<List<Object>> hadValue = new HashSet<>();
        for (Event<RegisterWorkload.Read> read : history.events(RegisterWorkload.Read.class)) {
            List<Object> replica = List.of(read.instance(), read.fact().register());
            boolean isAbsent = read.fact().value().equals(Values.ABSENT);
            if (hadValue.contains(replica))
                checks.require(
                        !isAbsent || ColdStarts.excusesSetAside(history, checks),
                        read.at(),
                        read.fact().register(),
                        () -> read.fact().register() + " has vanished on " + read.instance());
            if (!isAbsent) hadValue.add(replica);
        }
    }

    private static void deletesStayDeleted(History history, Checks checks) {
        Map<String, Call<Login>> logins = new HashMap<>();
        for (Call<Login> login : history.calls(Login.class))
            logins.put(login.operation().value(), login);
        List<Event<Contents>> ends = Contents.of(history, SessionWorkload.SESSIONS);
        for (Call<Logout> logout : Values.ofSurvivors(history, Logout.class))
            for (Event<Contents> end : ends) {
                String session = logout.operation().session();
                Call<Login> shown = logins.get(end.fact().get(session));
                boolean isUndone = shown != null
                        && (shown.operation().value().equals(logout.operation().value())
                                || precedes(history, shown, logout)
                                        && !Excuse.LATE_WRITE.applies(checks, outwaited(history, shown, logout)));
                checks.require(
                        !isUndone || ColdStarts.excusesSetAside(history, checks),
                        logout.invokedAt(),
                        session,
                        () -> end.instance() + " ends with the value of " + shown + ", although later " + logout);
            }
        // Nor does a value return to a replica from which it was removed.
        Map<List<Object>, String> current = new HashMap<>();
        Set<List<Object>> removed = new HashSet<>();
        for (Event<SessionWorkload.Told> told : history.events(SessionWorkload.Told.class)) {
            String value = told.fact().value();
            String before = current.put(List.of(told.instance(), told.fact().session()), value);
            if (before != null && value.equals(Values.ABSENT) && !before.equals(value))
                removed.add(List.of(told.instance(), before));
            else if (removed.contains(List.of(told.instance(), value)))
                checks.require(
                        ColdStarts.excusesSetAside(history, checks),
                        told.at(),
                        told.fact().session(),
                        () -> value + " has returned to " + told.instance());
        }
    }

    /** Returns whether several separations kept a write from a ready node until a delete could have been forgotten. */
    private static boolean outwaited(History history, Call<Login> login, Call<Logout> logout) {
        double forgottenAt =
                logout.invokedAt() + ColdStarts.CLOCK_RATE * history.setup().maxSeparation();
        Map<Instance, Double> arrivals = new HashMap<>();
        for (Event<SessionWorkload.Told> told : history.events(SessionWorkload.Told.class))
            if (told.fact().value().equals(login.operation().value())) arrivals.putIfAbsent(told.instance(), told.at());
        return arrivals.entrySet().stream()
                .anyMatch(arrival -> arrival.getValue() > forgottenAt
                        && arrival.getKey().readyAt() < arrival.getValue()
                        && separations(history, login.invokedAt(), arrival.getValue()) > 1);
    }

    private static long separations(History history, double from, double to) {
        Set<Cause> separating =
                Set.of(Cause.PARTITION, Cause.NETWORK, Cause.CREDENTIALS, Cause.PAUSE, Cause.CRASH, Cause.LEAVE);
        return history.disturbances(from, to).stream()
                .filter(fault -> separating.contains(fault.cause()))
                .count();
    }

    private static void deletesSpareLaterWrites(History history, Checks checks) {
        Map<String, List<Call<Logout>>> logouts = history.calls(Logout.class).stream()
                .collect(Collectors.groupingBy(logout -> logout.operation().session()));
        List<Event<Contents>> ends = Contents.of(history, SessionWorkload.SESSIONS);
        for (Call<Login> login : Values.ofSurvivors(history, Login.class)) {
            String session = login.operation().session();
            if (!logouts.getOrDefault(session, List.of()).stream().allMatch(logout -> precedes(history, logout, login)))
                continue;
            for (Event<Contents> end : ends)
                checks.require(
                        end.fact().has(session) || ColdStarts.excusesSetAside(history, checks),
                        login.invokedAt(),
                        session,
                        () -> end.instance() + " lacks the session, although " + login);
        }
    }

    /** Returns whether the first write has the lower timestamp, because it was earlier and no clock was wrong. */
    private static boolean precedes(History history, Call<?> first, Call<?> second) {
        return first.endedAt() + CLOCK_ERROR < second.invokedAt()
                && !history.had(0, second.endedAt(), Cause.CLOCK, Cause.DRIFT);
    }

    private static void observedRemove(History history, Checks checks) {
        Set<String> present = new TreeSet<>();
        for (Call<SetWorkload.Add> add : Values.ofSurvivors(history, SetWorkload.Add.class))
            present.add(add.operation().element());
        for (Event<SetWorkload.Synced> ready : history.events(SetWorkload.Synced.class))
            if (ready.instance().isRunning()) present.addAll(ready.fact().elements());
        for (Call<SetWorkload.Remove> remove : history.calls(SetWorkload.Remove.class))
            present.remove(remove.operation().element());
        List<Call<SetWorkload.Remove>> removes = Values.ofSurvivors(history, SetWorkload.Remove.class);
        for (Event<Contents> end : Contents.of(history, SetWorkload.SET)) {
            for (String element : present)
                checks.require(
                        end.fact().has(element) || ColdStarts.excusesSetAside(history, checks),
                        end.at(),
                        element,
                        () -> end.instance() + " lacks " + element);
            for (Call<SetWorkload.Remove> remove : removes)
                checks.require(
                        !end.fact().has(remove.operation().element()) || ColdStarts.excusesSetAside(history, checks),
                        remove.invokedAt(),
                        remove.operation().element(),
                        () -> end.instance() + " still has the element, although " + remove);
        }
    }

    private static void siblingsKept(History history, Checks checks) {
        Set<String> maybeSuperseded = new HashSet<>();
        for (Call<Merge> merge : history.calls(Merge.class))
            maybeSuperseded.addAll(merge.operation().siblings());
        List<Call<Merge>> merges = Values.ofSurvivors(history, Merge.class);
        for (Event<Contents> end : Contents.of(history, RegisterWorkload.CARTS))
            for (Call<Merge> merge : merges) {
                String value = merge.operation().value();
                boolean holds = (end.fact().has(value) || maybeSuperseded.contains(value))
                        && merge.operation().siblings().stream().noneMatch(end.fact()::has);
                checks.require(
                        holds || ColdStarts.excusesSetAside(history, checks),
                        merge.invokedAt(),
                        merge.operation().cart(),
                        () -> end.instance() + " ends with "
                                + end.fact().entries().keySet() + " although " + merge);
            }
    }

    private static void listenerGetsLatest(History history, Checks checks) {
        for (Event<Contents> end : Contents.of(history, RegisterWorkload.REGISTERS)) {
            Map<String, String> told = new TreeMap<>();
            for (Event<RegisterWorkload.Told> change : history.events(RegisterWorkload.Told.class))
                if (change.instance() == end.instance())
                    told.put(change.fact().register(), change.fact().value());
            told.forEach((register, value) -> checks.require(
                    value.equals(end.fact().get(register)),
                    end.at(),
                    register,
                    () -> "the listener of " + end.instance() + " was last told " + value + ", but a read shows "
                            + end.fact().get(register)));
        }
    }

    private static void servicesFollowMembers(History history, Checks checks) {
        Map<String, String> statuses = new TreeMap<>();
        for (Call<ServiceWorkload.SetStatus> call : Values.ofSurvivors(history, ServiceWorkload.SetStatus.class))
            statuses.put(call.caller().name(), call.operation().value());
        Set<String> registered = Values.ofSurvivors(history, ServiceWorkload.Register.class).stream()
                .map(call -> call.caller().name())
                .collect(Collectors.toCollection(TreeSet::new));
        for (Event<ServiceWorkload.Found> end : Values.finalReads(history, ServiceWorkload.Found.class)) {
            Map<String, String> found = end.fact().statuses();
            checks.require(
                    found.keySet().equals(registered) && found.entrySet().containsAll(statuses.entrySet()),
                    end.at(),
                    "SetStatus",
                    () -> end.instance() + " finds " + found + " instead of " + registered + " with " + statuses);
        }
    }

    private static void tombstonesAreCollected(History history, Checks checks) {
        for (Event<TombstoneWorkload.Tombstones> count : history.events(TombstoneWorkload.Tombstones.class)) {
            double from = count.at() - TombstoneWorkload.COLLECTION_SECONDS;
            boolean isConnected = !Quorums.wasSeparated(history, from - History.SETTLING, count.at())
                    && !history.had(
                            from - History.SETTLING, count.at(), Cause.START, Cause.LEAVE, Cause.CRASH, Cause.DISK);
            if (isConnected && !count.fact().listsFailedMember())
                checks.require(
                        count.fact().after() - count.fact().before() < TombstoneWorkload.ELEMENTS / 2,
                        count.at(),
                        "Tombstones",
                        () -> count.instance() + " still has " + count.fact().after()
                                + " tombstones, 40 s after the removals");
        }
    }
}
