package dev.grapevine.agent.health;

import dev.grapevine.Grapevine;
import dev.grapevine.Service.Health;
import dev.grapevine.agent.catalog.ExternalHosts;
import dev.grapevine.agent.catalog.ExternalRecord.OfCheck;
import dev.grapevine.agent.catalog.ExternalRecord.OfResult;
import dev.grapevine.agent.catalog.ExternalRecord.OfResult.Outcome;
import dev.grapevine.agent.health.SecondOpinions.Round;
import dev.grapevine.membership.Member;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Writes this agent's results of external checks to the replicated state, and removes those that they supersede. */
record ResultPublisher(Grapevine node, ExternalHosts hosts) {
    private static final Logger LOG = LoggerFactory.getLogger(ResultPublisher.class);
    private static final long REFRESH_MILLIS = 15_000; // an unchanged result is not gossiped more often
    private static final int PERIODS_UNTIL_STALE = 3;

    /** @param period the check's interval plus its timeout */
    void publish(
            String host,
            OfCheck check,
            Round round,
            Outcome outcome,
            String output,
            Set<Integer> absent,
            Duration period) {
        String id = check.check().id();
        long now = System.currentTimeMillis();
        OfResult own = new OfResult(
                id,
                check.definition().hashCode(),
                node.name(),
                node.member(node.name()).orElseThrow().generation(),
                round.probedBy(),
                outcome,
                output,
                absent,
                now,
                now + PERIODS_UNTIL_STALE * Math.max(REFRESH_MILLIS, period.toMillis()));
        Map<String, OfResult> stored = new HashMap<>();
        for (OfResult result : hosts.resultsOf(host))
            if (result.checkId().equals(id)) stored.put(result.agent(), result);
        OfResult last = stored.remove(node.name());
        if (last == null || last.outcome() != outcome) LOG.info("check {} of {} is {}", id, host, outcome);
        if (last == null || !repeats(own, last)) warnOnFailure(host, hosts.put(host, own));
        for (OfResult other : stored.values())
            if (supersedes(own, round, other)) warnOnFailure(host, hosts.remove(host, other));
    }

    private static boolean repeats(OfResult result, OfResult last) {
        return result.outcome() == last.outcome()
                && result.output().equals(last.output())
                && result.probedBy().equals(last.probedBy())
                && result.definitionHash() == last.definitionHash()
                && result.absent().equals(last.absent())
                && result.generation() == last.generation()
                && Math.abs(result.checkedMillis() - last.checkedMillis()) < REFRESH_MILLIS;
    }

    /**
     * A success is overruled only by the agent that had it. That one may be on the other side of a partition, and a delete
     * from this side would win when it heals.
     */
    private boolean supersedes(OfResult own, Round round, OfResult other) {
        if (other.outcome().compareTo(own.outcome()) >= 0) return other.isStale(own.checkedMillis());
        if (own.outcome() == Outcome.WARNING)
            return node.member(other.agent()).filter(Member::isLive).isPresent();
        return other.outcome().health() == Health.CRITICAL
                || round.witnesses().contains(other.probedBy())
                || (other.probedBy().equals(own.agent()) && round.result().health() == Health.CRITICAL);
    }

    void deregister(String host, String serviceId) {
        LOG.info("deregistering service {} of {}: critical for too long", serviceId, host);
        ExternalServices.deregistration(hosts, host, serviceId, "").forEach(write -> warnOnFailure(host, write.get()));
    }

    private static void warnOnFailure(String host, CompletableFuture<Void> write) {
        write.whenComplete((done, failure) -> {
            if (failure != null) LOG.warn("cannot publish a check of {}: {}", host, failure.toString());
        });
    }
}
