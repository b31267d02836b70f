package dev.grapevine.history;

import dev.grapevine.history.RingWorkload.Owns;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** A period in which one process owned one key with one token. */
record Tenure(Event<Owns> gain, double to) {
    /** Returns the tenures of a key, ordered by their start. */
    static List<Tenure> of(History history, String ring, String key) {
        List<Tenure> tenures = new ArrayList<>();
        Map<Instance, Integer> open = new HashMap<>();
        for (Event<Owns> change : history.events(Owns.class)) {
            if (!change.fact().ring().equals(ring) || !change.fact().key().equals(key)) continue;
            Integer index = open.remove(change.instance());
            if (index != null) {
                Tenure ended = tenures.get(index);
                tenures.set(index, new Tenure(ended.gain(), Math.min(ended.to(), change.at())));
            }
            if (change.fact().owns()) {
                open.put(change.instance(), tenures.size());
                tenures.add(new Tenure(change, change.instance().endedAt));
            }
        }
        return tenures;
    }

    Instance owner() {
        return gain.instance();
    }

    double from() {
        return gain.at();
    }

    long token() {
        return gain.fact().token();
    }

    boolean covers(double time) {
        return from() <= time && time < to;
    }

    String subject() {
        return "ring=" + gain.fact().ring() + ", key=" + gain.fact().key();
    }
}
