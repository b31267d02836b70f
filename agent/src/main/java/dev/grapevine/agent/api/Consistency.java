package dev.grapevine.agent.api;

import dev.grapevine.NodeHealth;
import dev.grapevine.agent.catalog.Catalog;
import dev.grapevine.agent.catalog.Majority;
import dev.grapevine.agent.health.Fields;
import dev.grapevine.agent.http.HttpException;
import dev.grapevine.agent.http.Request;
import dev.grapevine.runtime.ExtensionHost;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Consul's consistency modes: how stale this agent's data may be for a request. */
final class Consistency {
    // Like Consul during an election, a request waits briefly: after a pause or a partition the next probe may confirm
    // the data.
    private static final Duration HOLD_CHECK_INTERVAL = Duration.ofMillis(100);
    private static final int HOLD_CHECKS = 20;
    // Longer than it takes to find that the others are silent: the rest of a round that is under way, and a second.
    private static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(5);
    private static final String NO_LEADER = "No cluster leader: "; // clients retry on these words

    private final Catalog catalog;
    private final boolean isConsistent;
    private final boolean allowsStale;
    private final @Nullable Duration maxStale;

    /** @throws HttpException 400 if the parameters are invalid */
    Consistency(Catalog catalog, Request request) {
        this.catalog = catalog;
        isConsistent = request.has("consistent");
        allowsStale = request.has("stale");
        maxStale =
                request.query("max_stale").isEmpty() ? null : Fields.duration("max_stale", request.query("max_stale"));
        if (isConsistent && allowsStale) throw new HttpException(400, "?stale and ?consistent exclude each other");
    }

    /**
     * Waits until the data is fresh enough to be read.
     *
     * @return whether a majority has confirmed it
     * @throws HttpException 500 if one must and does not, and 503 if this agent lags
     */
    boolean beforeRead() throws InterruptedException {
        // Beyond max_stale Consul asks the leader.
        if (isConsistent
                || maxStale != null && catalog.majority().staleness(health()).compareTo(maxStale) > 0) {
            catchUp();
            return true;
        }
        if (maxStale != null && !catalog.majority().isLost())
            await(catalog.majority().confirm(maxStale));
        if (maxStale == null && !allowsStale && persists(() -> catalog.isTooStale(health())))
            throw new HttpException(
                    503,
                    health().reasons().stream()
                                    .findFirst()
                                    .map(NodeHealth.Reason::message)
                                    .orElse("this agent lags") + ". Add ?stale to read anyway");
        return false;
    }

    /** @throws HttpException 500 in a minority, whose write would replace those of the majority that it has not seen */
    void beforeWrite() throws InterruptedException {
        if (isConsistent) catchUp();
        else if (!allowsStale) await(catalog.majority().confirm(Duration.ZERO));
    }

    /**
     * Fetches the writes of the members that respond, since a delete of all that matches covers only what this agent knows.
     *
     * @throws HttpException 500 if they do not arrive in time
     */
    void beforeDeleteOfAllMatches() throws InterruptedException {
        if (allowsStale) return;
        try {
            ExtensionHost.of(catalog.node()).catchUp(CATCH_UP_TIMEOUT).get();
        } catch (ExecutionException e) {
            throw new HttpException(
                    500,
                    "nothing was deleted: "
                            + Objects.requireNonNullElse(e.getCause(), e).getMessage()
                            + ". Try again, or add ?stale to delete only what this agent knows");
        }
    }

    private NodeHealth health() {
        return catalog.node().health();
    }

    private void catchUp() throws InterruptedException {
        await(ExtensionHost.of(catalog.node()).readBarrier(Majority.TIMEOUT));
    }

    private static void await(Future<Void> majority) throws InterruptedException {
        try {
            majority.get();
        } catch (ExecutionException e) {
            throw new HttpException(
                    500,
                    NO_LEADER + Objects.requireNonNullElse(e.getCause(), e).getMessage()
                            + ". Remove members that are gone for good with force-leave, or use ?stale");
        }
    }

    private static boolean persists(BooleanSupplier condition) throws InterruptedException {
        for (int i = 0; condition.getAsBoolean(); i++) {
            if (i == HOLD_CHECKS) return true;
            Thread.sleep(HOLD_CHECK_INTERVAL);
        }
        return false;
    }
}
