package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import dev.grapevine.NodeHealth;
import dev.grapevine.Subscription;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.AvailabilityState;
import org.springframework.boot.availability.LivenessState;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.context.ApplicationContext;
import org.springframework.context.SmartLifecycle;

/** Passes the node's liveness and readiness on to the application's probes. It takes back only what it has set itself. */
final class AvailabilityReporter implements SmartLifecycle {
    private static final Logger LOG = LoggerFactory.getLogger(AvailabilityReporter.class);

    private static final Duration INTERVAL = Duration.ofSeconds(1);

    private final Grapevine node;
    private final ApplicationContext context;
    private volatile List<Subscription> timers = List.of();

    AvailabilityReporter(Grapevine node, ApplicationContext context) {
        this.node = node;
        this.context = context;
    }

    @Override
    public void start() {
        ApplicationAvailability availability =
                context.getBeanProvider(ApplicationAvailability.class).getIfAvailable();
        if (availability == null) return;
        // A timer for each, since a listener of the one may wait for a node that has stalled.
        NodeThreads threads = new NodeThreads(node);
        timers = List.of(
                threads.every(
                        INTERVAL,
                        () -> report(availability, NodeHealth::isLive, LivenessState.CORRECT, LivenessState.BROKEN)),
                threads.every(
                        INTERVAL,
                        () -> report(
                                availability,
                                NodeHealth::isReady,
                                ReadinessState.ACCEPTING_TRAFFIC,
                                ReadinessState.REFUSING_TRAFFIC)));
    }

    private void report(
            ApplicationAvailability availability,
            Predicate<NodeHealth> probe,
            AvailabilityState up,
            AvailabilityState down) {
        AvailabilityChangeEvent<?> last = availability.getLastChangeEvent(up.getClass());
        NodeHealth health = node.health();
        AvailabilityState state = probe.test(health) ? up : down;
        if (last == null || last.getState().equals(state) || state.equals(up) && !equals(last.getSource())) return;
        if (state.equals(up)) LOG.info("{} is {} again", node.name(), state);
        else
            LOG.warn(
                    "{} is {}: {}",
                    node.name(),
                    state,
                    health.reasons().stream().map(NodeHealth.Reason::message).toList());
        try {
            AvailabilityChangeEvent.publish(context, this, state);
        } catch (RuntimeException e) {
            LOG.warn("A listener of {} has failed", state, e);
        }
    }

    @Override
    public void stop() {
        timers.forEach(Subscription::close);
        timers = List.of();
    }

    @Override
    public boolean isRunning() {
        return !timers.isEmpty();
    }
}
