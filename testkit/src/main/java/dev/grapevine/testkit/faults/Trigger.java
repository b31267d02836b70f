package dev.grapevine.testkit.faults;

import dev.grapevine.testkit.history.Call;
import dev.grapevine.testkit.history.Event;
import dev.grapevine.testkit.history.Instance;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Lets a fault strike a process just as it has done something that it had not done lately, such as becoming ready or getting
 * a lease. The windows after such moments are too short for a random time to hit.
 */
final class Trigger {
    private static final double MAX_WAIT_SECONDS = 15;
    private static final double MAX_DELAY_SECONDS = 4;
    private static final double LATELY_SECONDS = 3;
    private static final Pattern NUMBERS_AND_LISTS = Pattern.compile("=\\[.*|\\d+");

    private Trigger() {}

    /** Blocks until such a moment, and returns the process; empty if there was none. */
    static Optional<Instance> await(Injection fault) {
        Cluster cluster = fault.cluster;
        List<Event<?>> events = cluster.history.events();
        double start = cluster.history.now();
        double armedAt = start + (fault.oneIn(4) ? 0 : fault.random.nextDouble(MAX_DELAY_SECONDS));
        Set<List<Object>> seen = new HashSet<>();
        int next = events.size();
        while (next > 0 && events.get(next - 1).at() > start - LATELY_SECONDS) next--;
        for (double left; (left = start + MAX_WAIT_SECONDS - cluster.history.now()) > 0.001; ) {
            int read = next;
            cluster.await(() -> events.size() > read, left);
            List<Instance> candidates = new ArrayList<>();
            for (; next < events.size(); next++) {
                Event<?> event = events.get(next);
                if (seen.add(List.of(event.instance(), sort(event.fact()))) && event.at() > armedAt)
                    candidates.add(event.instance());
            }
            candidates.retainAll(cluster.available());
            if (!candidates.isEmpty() && !fault.oneIn(4)) return Optional.of(fault.pick(candidates));
        }
        return Optional.empty();
    }

    /** Returns what facts of one sort have in common: their text without numbers. All calls are of one sort. */
    private static String sort(Object fact) {
        return fact.getClass().getEnclosingClass() == Call.class
                ? fact.getClass().getName()
                : NUMBERS_AND_LISTS.matcher(fact.toString()).replaceAll("");
    }
}
