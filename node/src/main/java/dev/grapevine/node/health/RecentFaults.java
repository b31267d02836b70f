package dev.grapevine.node.health;

import dev.grapevine.NodeHealth;
import dev.grapevine.NodeHealth.Kind;
import dev.grapevine.NodeHealth.Reason;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;

/** Reports what is over as soon as it happens, such as a loss, for {@link HealthMonitor#RECENT_SECONDS}. Thread-safe. */
public final class RecentFaults implements NodeHealth.Check {
    private record Recent(Reason reason, int ageSeconds) {}

    private final Map<Kind, Recent> latest = new ConcurrentSkipListMap<>();

    public void add(Reason reason) {
        latest.put(reason.kind(), new Recent(reason, 0));
    }

    @Override
    public void onSecond() {
        latest.replaceAll((kind, recent) -> new Recent(recent.reason, recent.ageSeconds + 1));
        latest.values().removeIf(recent -> recent.ageSeconds >= HealthMonitor.RECENT_SECONDS);
    }

    @Override
    public List<Reason> reasons() {
        return latest.isEmpty()
                ? List.of()
                : latest.values().stream().map(Recent::reason).toList();
    }
}
