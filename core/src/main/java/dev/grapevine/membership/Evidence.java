package dev.grapevine.membership;

import dev.grapevine.core.Address;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A reason for a member's status.
 *
 * @param atMillis when this node adopted the status, by its wall clock, milliseconds since 1970
 * @param status the member's status from then on
 * @param incarnation of the member, as claimed
 * @param source the member that made the claim: the accuser of a suspect or failed member, else mostly the member
 *     itself
 * @param confirmers others that found the same independently, in order of arrival
 * @param observations probes behind the claim, oldest first; empty for the member's own news
 * @param localHealth the Lifeguard score of the node that judged: 0 is healthy, each step stretches its timeouts
 * @param receivedFrom the peer that sent the news, null if this node found it itself
 * @param hops members that passed the news on before it arrived; 0 if it came from its source
 * @param reason one sentence for people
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

    /** When this node adopted the status, by its wall clock. */
    public Instant at() {
        return Instant.ofEpochMilli(atMillis);
    }

    /** A sentence for people: the verdict, the probes behind it, who confirmed it, and how well the judge was. */
    public String describe() {
        StringBuilder text =
                new StringBuilder("at " + at() + " " + status.name().toLowerCase(Locale.ROOT) + ": " + reason);
        if ((status == Status.SUSPECT || status == Status.FAILED) && !source.isEmpty())
            text.append("; accused by ").append(source);
        for (Observation observation : observations) text.append("; ").append(observation);
        if (!confirmers.isEmpty()) text.append("; confirmed by ").append(String.join(", ", confirmers));
        if (localHealth > 0) text.append("; local health ").append(localHealth);
        return text.toString();
    }

    /** The same evidence for another status. */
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

    /** The same evidence with the probes behind it; {@code localHealth} is of the node that made them. */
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
