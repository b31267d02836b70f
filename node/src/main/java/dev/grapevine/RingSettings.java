package dev.grapevine;

import dev.grapevine.Participants.View;
import dev.grapevine.membership.Member;
import dev.grapevine.runtime.Driver;
import dev.grapevine.state.StateKey;
import dev.grapevine.wire.Hash;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.LoggerFactory;

/**
 * Detects and logs the {@link Ring#problem} of each ring. Each member publishes its tag filter and quorum in its node
 * state, unless both are defaults. A mismatch is only a warning, since a rolling restart may be changing these
 * settings.
 */
final class RingSettings {
    private static final String FACT = "ring-settings/";
    private static final String NONE = "no tag and no quorum";
    private static final long CHECK_SECONDS = 5; // gives the application time to configure its rings

    private final Grapevine node;
    private final Driver driver;
    private final Collection<Ring> rings;
    private final Map<Ring, String> published = new ConcurrentHashMap<>(); // never iterated, like the next map
    private final Map<Ring, String> logged = new ConcurrentHashMap<>();
    private final AtomicBoolean checksSoon = new AtomicBoolean();

    /** @param rings a thread-safe view of the node's rings */
    RingSettings(Grapevine node, Driver driver, Collection<Ring> rings) {
        this.node = node;
        this.driver = driver;
        this.rings = rings;
    }

    static boolean isFact(StateKey key) {
        return !key.isShared() && key.name().startsWith(FACT);
    }

    /** Publishes changed settings and schedules a check. Called when members or settings may have changed. */
    void look() {
        for (Ring ring : rings) publish(ring);
        if (rings.isEmpty() || checksSoon.getAndSet(true)) return;
        driver.<Void>promise()
                .completeOnTimeout(null, CHECK_SECONDS, TimeUnit.SECONDS)
                .thenRunAsync(this::check, driver.work());
    }

    private void publish(Ring ring) {
        String choice = choice(ring);
        if (choice.equals(published.getOrDefault(ring, NONE))) return;
        node.member(node.name()).ifPresent(self -> {
            published.put(ring, choice);
            node.facts().put(fact(ring), life(self) + choice).whenComplete((update, failed) -> {
                if (failed != null) published.remove(ring);
            });
        });
    }

    private void check() {
        checksSoon.set(false);
        if (driver.closed().isDone()) return;
        for (Ring ring : rings) {
            String problem = problem(ring).orElse("");
            if (!problem.equals(logged.put(ring, problem)) && !problem.isEmpty())
                LoggerFactory.getLogger(Grapevine.class).warn("{}: {}", node.name(), problem);
        }
    }

    Optional<String> problem(Ring ring) {
        View view = ring.participants().view();
        String own = choice(ring);
        Map<String, String> all = node.facts().texts(view.live(), fact(ring));
        for (Member member : view.live()) {
            String text = all.getOrDefault(member.name(), "");
            if (member.name().equals(node.name()) || !text.startsWith(life(member))) continue;
            String theirs = text.substring(life(member).length());
            if (!theirs.equals(own))
                return Optional.of("the ring " + ring.name() + " has " + own + " here, but " + theirs + " at "
                        + member.name() + ": a key may have two owners, or none");
        }
        for (Member member : view.live()) {
            Optional<String> fault = Participants.weightFault(member.tags());
            if (fault.isPresent() && ring.participants().includes(member))
                return Optional.of("the ring " + ring.name() + " gives " + member.name() + " the weight "
                        + Participants.weight(member) + ": " + fault.get());
        }
        if (!ring.isEnough(view))
            return Optional.of("the ring " + ring.name() + " has no owners: " + ring.needed()
                    + " members must take part, and this node sees " + view.size());
        if (ring.expected() == 0 || view.size() < 2L * ring.needed()) return Optional.empty();
        return Optional.of("the ring " + ring.name() + " expects " + ring.expected() + " members, but " + view.size()
                + " take part: both sides of a partition may have a quorum");
    }

    private static String fact(Ring ring) {
        return FACT + Long.toHexString(Hash.of(ring.name())); // hashed, since a ring name may exceed the key limit
    }

    // Prefixes values, so that those of a previous process, restored from disk, are ignored.
    private static String life(Member member) {
        return member.generation() + " ";
    }

    private static String choice(Ring ring) {
        String tag = ring.participants().tag();
        int expected = ring.expected();
        return (tag.isEmpty() ? "no tag" : "the tag " + tag) + " and "
                + (expected == 0 ? "no quorum" : "quorum(" + expected + ")");
    }
}
