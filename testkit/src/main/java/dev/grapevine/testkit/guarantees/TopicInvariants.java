package dev.grapevine.testkit.guarantees;

import dev.grapevine.testkit.guarantees.TopicWorkload.Confirmed;
import dev.grapevine.testkit.guarantees.TopicWorkload.Gossip;
import dev.grapevine.testkit.guarantees.TopicWorkload.Heard;
import dev.grapevine.testkit.guarantees.TopicWorkload.Lost;
import dev.grapevine.testkit.guarantees.TopicWorkload.Published;
import dev.grapevine.testkit.guarantees.TopicWorkload.Received;
import dev.grapevine.testkit.history.Call;
import dev.grapevine.testkit.history.Checks;
import dev.grapevine.testkit.history.Event;
import dev.grapevine.testkit.history.History;
import dev.grapevine.testkit.history.Instance;
import dev.grapevine.testkit.history.Invariant;
import dev.grapevine.testkit.history.Lifecycle;
import dev.grapevine.testkit.history.Period;
import dev.grapevine.testkit.history.Setup.Option;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.DoubleStream;

/** Pub/sub and rumors. */
final class TopicInvariants {
    private static final double PROMPTLY = 2;

    /** A forward jump of a clock ages messages, and the smaller jumps are below this. */
    private static final double RETENTION_MARGIN = 0.2;

    static final List<Invariant> ALL = List.of(
            new Invariant("no-duplicates", TopicInvariants::noDuplicates),
            new Invariant("fifo-order", TopicInvariants::fifoOrder),
            new Invariant("message-or-loss-event", TopicInvariants::messageOrLossEvent),
            new Invariant("no-silent-gaps", TopicInvariants::noSilentGaps),
            new Invariant("retained-reaches-newcomers", TopicInvariants::retainedReachesNewcomers),
            new Invariant("receipts-are-true", TopicInvariants::receiptsAreTrue),
            Timed.invariant("slow-listener-delays-nobody", TopicInvariants::slowListenerDelaysNobody),
            new Invariant("rumors-reach-all", TopicInvariants::rumorsReachAll));

    private record Arrival(Instance instance, String message, boolean isSlow) {}

    private static final double GENERATION_SAMPLE_SECONDS = 0.5;

    private TopicInvariants() {}

    private static void noDuplicates(History history, Checks checks) {
        Set<Arrival> seen = new HashSet<>();
        for (Event<Received> received : history.events(Received.class))
            checks.require(
                    seen.add(arrival(received)),
                    received.at(),
                    received.fact().message(),
                    () -> received.instance() + " got " + received.fact().message() + " twice");
        for (Event<Heard> heard : history.events(Heard.class))
            checks.require(
                    seen.add(new Arrival(heard.instance(), heard.fact().rumor(), false)),
                    heard.at(),
                    heard.fact().rumor(),
                    () -> heard.instance() + " got " + heard.fact().rumor() + " twice");
    }

    private static void fifoOrder(History history, Checks checks) {
        // A publisher starts again at 1 when it takes a new generation, which stable-generation judges.
        Map<String, Object> runByMessage = new HashMap<>();
        Map<Instance, Object> currentRun = new HashMap<>();
        for (Event<Published> published : history.events(Published.class)) {
            if (!published.fact().topic().equals(TopicWorkload.FIFO)) continue;
            if (published.fact().sequence() == 1) currentRun.put(published.instance(), published);
            // Those that were waiting at that time keep their numbers, and go out in the new generation.
            Object run = currentRun.getOrDefault(published.instance(), published);
            long before = newGenerations(history, published.instance(), published.at());
            if (before == newGenerations(history, published.instance(), published.at() + GENERATION_SAMPLE_SECONDS))
                runByMessage.put(published.fact().message(), List.of(run, before));
        }
        Map<List<Object>, Long> latest = new HashMap<>();
        for (Event<Received> received : history.events(Received.class)) {
            Received message = received.fact();
            Object run = runByMessage.get(message.message());
            if (run == null) continue;
            Long before = latest.put(List.of(received.instance(), message.isSlow(), run), message.sequence());
            checks.require(
                    before == null || before < message.sequence(),
                    received.at(),
                    message.message(),
                    () -> received.instance() + " got the sequence number " + message.sequence() + " after " + before);
        }
    }

    private static boolean isOfNewerGeneration(History history, Event<Published> later, Event<Published> earlier) {
        return newGenerations(history, later.instance(), later.at() + GENERATION_SAMPLE_SECONDS)
                > newGenerations(history, earlier.instance(), earlier.at());
    }

    private static long newGenerations(History history, Instance publisher, double until) {
        return history.events(MemberWorkload.Generation.class).stream()
                .filter(generation -> generation.instance() == publisher)
                .skip(1)
                .filter(generation -> generation.at() <= until)
                .count();
    }

    private static void messageOrLossEvent(History history, Checks checks) {
        Map<Arrival, Double> arrivals = arrivals(history);
        for (Event<Published> published : surviving(history, arrivals))
            for (Instance subscriber : history.running()) {
                if (subscriber.readyAt() > published.at()) continue;
                String message = published.fact().message();
                boolean hasReceived = arrivals.containsKey(new Arrival(subscriber, message, false))
                        && arrivals.containsKey(new Arrival(subscriber, message, true));
                checks.require(
                        hasReceived
                                || isReportedLost(history, subscriber, published)
                                || Excuse.BEFORE_JOIN.applies(
                                        checks, !MemberWorkload.hadJoined(subscriber, published.at())),
                        published.at(),
                        message,
                        () -> subscriber + " got neither " + message + " nor a loss event");
            }
    }

    private static void noSilentGaps(History history, Checks checks) {
        Map<Arrival, Double> arrivals = arrivals(history);
        Set<Event<Published>> surviving = new HashSet<>(surviving(history, arrivals));
        Map<List<Object>, List<Event<Published>>> streams = new LinkedHashMap<>();
        for (Event<Published> published : Values.finalReads(history, Published.class))
            streams.computeIfAbsent(
                            List.of(published.instance(), published.fact().topic()), stream -> new ArrayList<>())
                    .add(published);
        // The futures of one batch may complete in any order.
        for (List<Event<Published>> stream : streams.values())
            stream.sort(Comparator.<Event<Published>>comparingDouble(Event::at)
                    .thenComparingLong(published -> published.fact().sequence()));
        for (Instance subscriber : history.running())
            for (List<Event<Published>> stream : streams.values()) {
                List<Boolean> got = stream.stream()
                        .map(published -> arrivals.containsKey(
                                new Arrival(subscriber, published.fact().message(), false)))
                        .toList();
                for (int i = got.indexOf(true) + 1; i <= got.lastIndexOf(true); i++) {
                    Event<Published> published = stream.get(i);
                    String message = published.fact().message();
                    // A new generation is a new publisher, whose messages from before a node's start are no loss.
                    if (published.at() < subscriber.startedAt()
                            && isOfNewerGeneration(
                                    history,
                                    published,
                                    stream.get(got.subList(0, i).lastIndexOf(true)))) continue;
                    // Until the next message expires, a member that has this one may return.
                    if (!published.fact().topic().equals(TopicWorkload.BRIEF) && !surviving.contains(published))
                        continue;
                    checks.require(
                            arrivals.containsKey(new Arrival(subscriber, message, false))
                                    || isReportedLost(history, subscriber, published),
                            published.at(),
                            message,
                            () -> subscriber + " got messages before and after " + message
                                    + ", but neither that nor a loss event");
                }
            }
    }

    private static void retainedReachesNewcomers(History history, Checks checks) {
        Map<Arrival, Double> arrivals = arrivals(history);
        double retention = (1 - RETENTION_MARGIN)
                * TopicWorkload.retention(history.setup()).toSeconds();
        if (hasAged(history, RETENTION_MARGIN * retention)) return;
        for (Event<Published> published : surviving(history, arrivals))
            for (Instance newcomer : history.running()) {
                if (newcomer.readyAt() <= published.at()
                        || published.fact().topic().equals(TopicWorkload.BRIEF)) continue;
                if (history.now() - published.at() > retention) continue;
                String message = published.fact().message();
                checks.require(
                        arrivals.containsKey(new Arrival(newcomer, message, false))
                                || isReportedLost(history, newcomer, published)
                                || excusesEviction(history, checks),
                        published.at(),
                        message,
                        () -> newcomer + " got neither " + message + " nor a loss event");
            }
    }

    /** Returns whether so much was published that a member's buffer may have been full. */
    static boolean excusesEviction(History history, Checks checks) {
        long bytes = history.calls(TopicWorkload.Publish.class).stream()
                .mapToLong(publish -> publish.operation().bytes())
                .sum();
        return Excuse.EVICTED.applies(checks, bytes > history.setup().topicBufferBytes());
    }

    /** Returns whether a message has expired by its publisher's wall clock, because that jumped forward. */
    static boolean hasExpired(History history, Event<TopicWorkload.Published> published) {
        long agedMillis = 0;
        for (Event<Lifecycle.ClockJumped> jump : history.events(Lifecycle.ClockJumped.class)) {
            if (jump.instance() != published.instance() || jump.at() < published.at()) continue;
            agedMillis = Math.max(
                    0, agedMillis + jump.fact().toMillis() - jump.fact().fromMillis());
            double ageSeconds = agedMillis / 1e3 + published.instance().endedAt() - published.at();
            if (ageSeconds >= TopicWorkload.retention(history.setup()).toSeconds()) return true;
        }
        return false;
    }

    /** A forward jump of a wall clock looks like a suspend, so its node takes its messages to be that much older. */
    private static boolean hasAged(History history, double seconds) {
        return history.events(Lifecycle.ClockJumped.class).stream()
                .anyMatch(jump -> jump.fact().toMillis() - jump.fact().fromMillis() > 1_000 * seconds);
    }

    private static void receiptsAreTrue(History history, Checks checks) {
        Map<Arrival, Double> arrivals = arrivals(history);
        for (Event<Confirmed> confirmed : history.events(Confirmed.class))
            for (String name : confirmed.fact().live()) {
                String message = confirmed.fact().message();
                boolean hasReceived = history.instances().stream()
                        .filter(instance -> instance.name().equals(name))
                        .anyMatch(
                                instance -> arrivals.getOrDefault(new Arrival(instance, message, false), History.NEVER)
                                                <= confirmed.at()
                                        || wasStruckDuring(instance, confirmed));
                if (hasReceived || !failedMeanwhile(history, confirmed, name))
                    checks.require(
                            hasReceived || history.setup().has(Option.REAL_PROCESSES),
                            confirmed.at(),
                            message,
                            () -> name + " has not received " + message);
            }
    }

    /** A receipt comes from the node, so a process can be killed or frozen before its listener has run. */
    private static boolean wasStruckDuring(Instance instance, Event<Confirmed> confirmed) {
        return DoubleStream.concat(
                        instance.freezes().stream().mapToDouble(Period::from),
                        DoubleStream.of(instance.endedAt()).filter(at -> at == instance.stoppedAt()))
                .anyMatch(at -> at >= confirmed.fact().since() && at <= confirmed.at());
    }

    private static boolean failedMeanwhile(History history, Event<Confirmed> confirmed, String name) {
        return history.events(MemberWorkload.DeclaredFailed.class).stream()
                .anyMatch(failure -> failure.instance() == confirmed.instance()
                        && failure.fact().member().equals(name)
                        && failure.at() >= confirmed.fact().since()
                        && failure.at() <= confirmed.at());
    }

    private static void slowListenerDelaysNobody(History history, Checks checks) {
        Map<Arrival, Double> arrivals = arrivals(history);
        for (Event<Published> publish : history.events(Published.class)) {
            double deadline = publish.at() + PROMPTLY;
            if (!history.isHealthy(publish.at(), deadline)) continue;
            for (Instance subscriber : history.instances()) {
                if (!subscriber.wasAwake(publish.at(), deadline)) continue;
                double at = arrivals.getOrDefault(
                        new Arrival(subscriber, publish.fact().message(), false), History.NEVER);
                checks.require(
                        at <= deadline,
                        publish.at(),
                        publish.fact().message(),
                        () -> subscriber + " received " + publish.fact().message() + " at " + at + " s");
            }
        }
    }

    private static void rumorsReachAll(History history, Checks checks) {
        double retention = (1 - RETENTION_MARGIN) * TopicWorkload.RETENTION.toSeconds();
        if (!MemberWorkload.hasSettled(history)
                || hasAged(history, RETENTION_MARGIN * retention)
                || history.now() > retention) return;
        Set<Arrival> heard = history.events(Heard.class).stream()
                .map(event -> new Arrival(event.instance(), event.fact().rumor(), false))
                .collect(Collectors.toSet());
        for (Call<Gossip> gossip : Values.ofSurvivors(history, Gossip.class))
            for (Instance survivor : history.running())
                checks.require(
                        heard.contains(new Arrival(survivor, gossip.operation().rumor(), false)),
                        gossip.invokedAt(),
                        gossip.operation().rumor(),
                        () -> survivor + " has not heard " + gossip.operation().rumor());
    }

    /** Returns the messages that a survivor published or received. Others may have died with their publisher. */
    private static List<Event<Published>> surviving(History history, Map<Arrival, Double> arrivals) {
        List<Instance> survivors = history.running();
        return Values.finalReads(history, Published.class).stream()
                .filter(published -> published.instance().isRunning()
                        || survivors.stream()
                                .anyMatch(survivor -> arrivals.containsKey(
                                        new Arrival(survivor, published.fact().message(), false))))
                .toList();
    }

    private static boolean isReportedLost(History history, Instance subscriber, Event<Published> published) {
        long sequence = published.fact().sequence();
        return history.events(Lost.class).stream()
                .filter(loss -> loss.instance() == subscriber && loss.at() >= published.at())
                .map(Event::fact)
                .filter(loss -> loss.topic().equals(published.fact().topic()))
                .anyMatch(loss -> loss.origin().isEmpty()
                        || loss.origin().equals(published.instance().name())
                                && loss.first() <= sequence
                                && sequence <= loss.last());
    }

    private static Map<Arrival, Double> arrivals(History history) {
        Map<Arrival, Double> arrivals = new HashMap<>();
        for (Event<Received> received : history.events(Received.class))
            arrivals.putIfAbsent(arrival(received), received.at());
        return arrivals;
    }

    private static Arrival arrival(Event<Received> received) {
        return new Arrival(
                received.instance(), received.fact().message(), received.fact().isSlow());
    }
}
