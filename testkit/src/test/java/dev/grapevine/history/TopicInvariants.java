package dev.grapevine.history;

import dev.grapevine.Topic;
import dev.grapevine.history.Cluster.DeclaredFailed;
import dev.grapevine.history.TopicWorkload.Confirmed;
import dev.grapevine.history.TopicWorkload.Lost;
import dev.grapevine.history.TopicWorkload.Published;
import dev.grapevine.history.TopicWorkload.Received;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Pub/sub. */
final class TopicInvariants {
    private static final double PROMPTLY = 2;

    static final List<Invariant> ALL = List.of(
            new Invariant("no-duplicates", TopicInvariants::noDuplicates),
            new Invariant("fifo-order", TopicInvariants::fifoOrder),
            new Invariant("message-or-loss-event", TopicInvariants::messageOrLossEvent),
            new Invariant("retained-reaches-newcomers", TopicInvariants::retainedReachesNewcomers),
            new Invariant("receipts-are-true", TopicInvariants::receiptsAreTrue),
            new Invariant("slow-listener-delays-nobody", TopicInvariants::slowListenerDelaysNobody));

    private record Arrival(Instance instance, String message, boolean slow) {}

    private TopicInvariants() {}

    private static void noDuplicates(History history, Checks checks) {
        Set<Arrival> seen = new HashSet<>();
        for (Event<Received> received : history.events(Received.class))
            checks.require(
                    seen.add(arrival(received)), received, received.fact().message(), () -> "delivered twice");
    }

    private static void fifoOrder(History history, Checks checks) {
        // A publisher starts again at 1 when it takes a new generation, which stable-generation judges.
        Map<String, Object> runByMessage = new HashMap<>();
        Map<Instance, Object> currentRun = new HashMap<>();
        for (Event<Published> published : history.events(Published.class)) {
            if (!published.fact().topic().equals(TopicWorkload.FIFO)) continue;
            if (published.fact().sequence() == 1) currentRun.put(published.instance(), published);
            runByMessage.put(published.fact().message(), currentRun.get(published.instance()));
        }
        Map<List<Object>, Long> latest = new HashMap<>();
        for (Event<Received> received : history.events(Received.class)) {
            Received message = received.fact();
            Object run = runByMessage.get(message.message());
            if (run == null) continue;
            Long before = latest.put(List.of(received.instance(), message.slow(), run), message.sequence());
            checks.require(
                    before == null || before < message.sequence(),
                    received,
                    message.message(),
                    () -> "delivered after sequence " + before);
        }
    }

    private static void messageOrLossEvent(History history, Checks checks) {
        Map<Arrival, Double> arrivals = arrivals(history);
        for (Event<Published> published : surviving(history, arrivals))
            for (Instance subscriber : history.running()) {
                if (subscriber.readyAt > published.at()) continue;
                String message = published.fact().message();
                boolean received = arrivals.containsKey(new Arrival(subscriber, message, false))
                        && arrivals.containsKey(new Arrival(subscriber, message, true));
                checks.require(
                        received || isReportedLost(history, subscriber, published),
                        published,
                        message,
                        () -> subscriber + " got neither the message nor a loss event");
            }
    }

    private static void retainedReachesNewcomers(History history, Checks checks) {
        Map<Arrival, Double> arrivals = arrivals(history);
        for (Event<Published> published : surviving(history, arrivals))
            for (Instance newcomer : history.running()) {
                if (newcomer.readyAt <= published.at()
                        || published.fact().topic().equals(TopicWorkload.BRIEF)) continue;
                String message = published.fact().message();
                checks.require(
                        arrivals.containsKey(new Arrival(newcomer, message, false))
                                || isReportedLost(history, newcomer, published),
                        published,
                        message,
                        () -> newcomer + " got neither the message nor a loss event");
            }
    }

    private static void receiptsAreTrue(History history, Checks checks) {
        Map<Arrival, Double> arrivals = arrivals(history);
        for (Event<Confirmed> confirmed : history.events(Confirmed.class))
            for (String name : confirmed.fact().live()) {
                boolean failedMeanwhile = history.events(DeclaredFailed.class).stream()
                        .anyMatch(failure -> failure.instance() == confirmed.instance()
                                && failure.fact().member().equals(name)
                                && failure.at() >= confirmed.fact().since()
                                && failure.at() <= confirmed.at());
                if (failedMeanwhile) continue;
                String message = confirmed.fact().message();
                boolean received = history.instances().stream()
                        .filter(instance -> instance.name.equals(name))
                        .anyMatch(
                                instance -> arrivals.getOrDefault(new Arrival(instance, message, false), Instance.NEVER)
                                        <= confirmed.at());
                checks.require(received, confirmed, message, () -> name + " has not received the message");
            }
    }

    private static void slowListenerDelaysNobody(History history, Checks checks) {
        Map<Arrival, Double> arrivals = arrivals(history);
        for (Event<Published> publish : history.events(Published.class)) {
            double deadline = publish.at() + PROMPTLY;
            if (!history.isHealthy(publish.at(), deadline)) continue;
            for (Instance subscriber : history.instances()) {
                if (!subscriber.runsThroughout(publish.at(), deadline)) continue;
                double at = arrivals.getOrDefault(
                        new Arrival(subscriber, publish.fact().message(), false), Instance.NEVER);
                checks.require(
                        at <= deadline, publish, publish.fact().message(), () -> subscriber + " received it at " + at);
            }
        }
    }

    /** Returns the messages that a survivor published or received. Others may have died with their publisher. */
    private static List<Event<Published>> surviving(History history, Map<Arrival, Double> arrivals) {
        List<Instance> survivors = history.running();
        return history.events(Published.class).stream()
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
                .anyMatch(lost -> switch (lost.loss()) {
                    case Topic.Loss.Unknown() -> true;
                    case Topic.Loss.Range(String origin, long first, long last) ->
                        origin.equals(published.instance().name) && first <= sequence && sequence <= last;
                });
    }

    private static Map<Arrival, Double> arrivals(History history) {
        Map<Arrival, Double> arrivals = new HashMap<>();
        for (Event<Received> received : history.events(Received.class))
            arrivals.putIfAbsent(arrival(received), received.at());
        return arrivals;
    }

    private static Arrival arrival(Event<Received> received) {
        return new Arrival(
                received.instance(), received.fact().message(), received.fact().slow());
    }
}
