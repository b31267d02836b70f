package dev.grapevine.membership;

import dev.grapevine.core.Address;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Why a member has its status.
 *
 * @param atMillis when this node adopted the status, in epoch milliseconds by its own wall clock
 * @param status the member's new status
 * @param incarnation the member's incarnation in the update
 * @param source the member that originated the update: the reporter of a suspicion or failure, otherwise usually the
 *     member itself
 * @param confirmers members that confirmed it independently, in order of arrival
 * @param observations the probes behind it, oldest first; empty for a member's own updates
 * @param localHealth the reporter's Lifeguard score: 0 is healthy, and each step lengthens its timeouts
 * @param receivedFrom the peer that sent the update; null if it originated on this node
 * @param hops how often the update was forwarded; 0 if it came directly from its source
 * @param reason a human-readable explanation
 */
public record Evidence(
        long atMillis,
        Status status,
        long incarnation,
        String source,
        List<String> confirmers,
        List<Observation> observations,
        int localHealth,
        @Nullable Address receivedFrom,
        int hops,
        String reason) {
    public Evidence {
        confirmers = List.copyOf(confirmers);
        observations = List.copyOf(observations);
    }

    /** Returns when this node adopted the status, by its wall clock. */
    public Instant at() {
        return Instant.ofEpochMilli(atMillis);
    }

    /** Returns a human-readable summary: status, probes, confirmers and the reporter's local health. */
    public String describe() {
        StringBuilder text =
                new StringBuilder("at " + at() + " " + status.name().toLowerCase(Locale.ROOT) + ": " + reason);
        if ((status == Status.SUSPECT || status == Status.FAILED) && !source.isEmpty())
            text.append("; reported by ").append(source);
        for (Observation observation : observations) text.append("; ").append(observation);
        if (!confirmers.isEmpty()) text.append("; confirmed by ").append(String.join(", ", confirmers));
        if (localHealth > 0) text.append("; local health ").append(localHealth);
        return text.toString();
    }

    /**
     * Returns a copy with a different status and incarnation.
     *
     * @hidden
     */
    public Evidence withStatus(Status status, long incarnation) {
        return new Evidence(
                atMillis,
                status,
                incarnation,
                source,
                confirmers,
                observations,
                localHealth,
                receivedFrom,
                hops,
                reason);
    }

    /**
     * Returns a copy with the given probes; {@code localHealth} is that of the node that ran them.
     *
     * @hidden
     */
    public Evidence withProbes(List<String> confirmers, List<Observation> observations, int localHealth) {
        return new Evidence(
                atMillis,
                status,
                incarnation,
                source,
                confirmers,
                observations,
                localHealth,
                receivedFrom,
                hops,
                reason);
    }
}
