package dev.grapevine.testkit.guarantees;

import dev.grapevine.coordination.Lease;
import dev.grapevine.testkit.history.Instance;
import dev.grapevine.testkit.history.Setup.Option;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Supplier;

/** Records who holds what: keys of rings, locks, and runs of jobs. Thread-safe, for the listeners of a real node. */
final class Claims {
    /** The token of a key in a ring without a quorum. */
    static final long NO_TOKEN = 0;

    /** The process held the resource at some instant between {@code since} and the event. */
    record Holds(String resource, long token, double since) {
        @Override
        public String toString() {
            return "holds " + resource + (token == NO_TOKEN ? "" : " with token " + token);
        }
    }

    record Releases(String resource, long token) {
        @Override
        public String toString() {
            return "no longer holds " + resource;
        }
    }

    /** One way in which a process may hold a resource. */
    static final class Claim {
        private final Instance instance;
        private final String resource;
        private final Supplier<OptionalLong> token;
        private OptionalLong recorded = OptionalLong.empty();
        private int freezes;

        private Claim(Instance instance, String resource, Supplier<OptionalLong> token) {
            this.instance = instance;
            this.resource = resource;
            this.token = token;
        }
    }

    private final List<Claim> claims = new ArrayList<>();

    /** @param token returns the token while the process holds the resource */
    synchronized Claim add(Instance instance, String resource, Supplier<OptionalLong> token) {
        claims.removeIf(claim -> !claim.instance.isRunning());
        Claim claim = new Claim(instance, resource, token);
        claims.add(claim);
        sample(claim);
        return claim;
    }

    Claim add(Instance instance, String resource, Lease lease) {
        return add(
                instance,
                resource,
                () -> lease.isHeld() ? OptionalLong.of(lease.fencingToken()) : OptionalLong.empty());
    }

    /** Records the end of a claim, without asking whether it still held. */
    synchronized void remove(Claim claim) {
        if (claims.remove(claim)) release(claim);
    }

    synchronized void sample(Instance instance) {
        for (Claim claim : List.copyOf(claims)) if (claim.instance == instance) sample(claim);
    }

    /** After a gain it asks the other holders again, which in a simulation happens at the same instant. */
    private void sample(Claim claim) {
        boolean isReal = claim.instance.history().setup().has(Option.REAL_PROCESSES);
        if (!ask(claim, isReal)) return;
        for (Claim other : claims)
            if (other != claim && other.recorded.isPresent() && other.resource.equals(claim.resource)) ask(other, true);
    }

    /** Returns whether the claim holds, and did not before. A frozen process holds nothing. */
    private static boolean ask(Claim claim, boolean recordsAgain) {
        Instance instance = claim.instance;
        if (!instance.isRunning() || instance.isFrozen()) return false;
        double since = instance.history().now();
        OptionalLong token = claim.token.get();
        boolean isNew = !token.equals(claim.recorded)
                || claim.freezes != instance.freezes().size();
        if (!token.equals(claim.recorded)) release(claim);
        claim.recorded = token;
        claim.freezes = instance.freezes().size();
        if (token.isPresent() && (isNew || recordsAgain))
            instance.record(new Holds(claim.resource, token.getAsLong(), since));
        return isNew && token.isPresent();
    }

    private static void release(Claim claim) {
        claim.recorded.ifPresent(token -> claim.instance.record(new Releases(claim.resource, token)));
        claim.recorded = OptionalLong.empty();
    }
}
