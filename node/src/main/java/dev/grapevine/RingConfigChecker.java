package dev.grapevine;

import dev.grapevine.RingMembers.View;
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
 * Detects and logs the {@link Ring#configWarning} of each ring. Each member publishes its tag filter and quorum in its node
 * state, unless both are defaults. A mismatch is only a warning, since a rolling restart may be changing these
 * settings.
 */
final class RingConfigChecker {
    private static final String KEY_PREFIX = "ring-settings/";
    private static final String DEFAULTS = "no tag and no quorum";
    private static final long CHECK_SECONDS = 5; // gives the application time to configure its rings

    private final Grapevine node;
    private final Driver driver;
    private final Collection<Ring> rings;
    private final Map<Ring, String> published = new ConcurrentHashMap<>(); // never iterated, like the next map
    private final Map<Ring, String> logged = new ConcurrentHashMap<>();
    private final AtomicBoolean checkScheduled = new AtomicBoolean();

    /** @param rings a thread-safe view of the node's rings */
    RingConfigChecker(Grapevine node, Driver driver, Collection<Ring> rings) {
        this.node = node;
        this.driver = driver;
        this.rings = rings;
    }

    static boolean isConfigKey(StateKey key) {
        return !key.isShared() && key.name().startsWith(KEY_PREFIX);
    }

    /** Publishes changed settings and schedules a check. Called when members or settings may have changed. */
    void refresh() {
        for (Ring ring : rings) publish(ring);
        if (rings.isEmpty() || checkScheduled.getAndSet(true)) return;
        driver.<Void>promise()
                .completeOnTimeout(null, CHECK_SECONDS, TimeUnit.SECONDS)
                .thenRunAsync(this::check, driver.executor());
    }

    private void publish(Ring ring) {
        String config = describeConfig(ring);
        if (config.equals(published.getOrDefault(ring, DEFAULTS))) return;
        node.member(node.name()).ifPresent(self -> {
            published.put(ring, config);
            node.state()
                    .nodeState()
                    .put(stateKey(ring), generationPrefix(self) + config)
                    .whenComplete((update, error) -> {
                        if (error != null) published.remove(ring);
                    });
        });
    }

    private void check() {
        checkScheduled.set(false);
        if (driver.closed().isDone()) return;
        for (Ring ring : rings) {
            String warning = warning(ring).orElse("");
            if (!warning.equals(logged.put(ring, warning)) && !warning.isEmpty())
                LoggerFactory.getLogger(Grapevine.class).warn("{}: {}", node.name(), warning);
        }
    }

    Optional<String> warning(Ring ring) {
        View view = ring.members().view();
        String own = describeConfig(ring);
        Map<String, String> configs = node.state().nodeState().getStrings(view.live(), stateKey(ring));
        for (Member member : view.live()) {
            String text = configs.getOrDefault(member.name(), "");
            if (member.name().equals(node.name()) || !text.startsWith(generationPrefix(member))) continue;
            String theirs = text.substring(generationPrefix(member).length());
            if (!theirs.equals(own))
                return Optional.of("ring " + ring.name() + " has " + own + " here, but " + theirs + " at "
                        + member.name() + ": a key may have two owners, or none");
        }
        for (Member member : view.live()) {
            Optional<String> error = RingMembers.weightError(member.tags());
            if (error.isPresent() && ring.members().includes(member))
                return Optional.of("ring " + ring.name() + " gives " + member.name() + " the weight "
                        + RingMembers.weight(member) + ": " + error.get());
        }
        if (!ring.hasQuorum(view))
            return Optional.of("ring " + ring.name() + " has no quorum: it needs " + ring.quorumSize()
                    + " members and this node sees " + view.size());
        if (ring.expected() == 0 || view.size() < 2L * ring.quorumSize()) return Optional.empty();
        return Optional.of("ring " + ring.name() + " expects " + ring.expected() + " members, but " + view.size()
                + " are live: both sides of a partition may have a quorum");
    }

    private static String stateKey(Ring ring) {
        return KEY_PREFIX
                + Long.toHexString(Hash.of(ring.name())); // hashed, since a ring name may exceed the key limit
    }

    // Prefixes values, so that those of a previous process, restored from disk, are ignored.
    private static String generationPrefix(Member member) {
        return member.generation() + " ";
    }

    private static String describeConfig(Ring ring) {
        String tag = ring.members().tag();
        int expected = ring.expected();
        return (tag.isEmpty() ? "no tag" : "the tag " + tag) + " and "
                + (expected == 0 ? "no quorum" : "quorum(" + expected + ")");
    }
}
