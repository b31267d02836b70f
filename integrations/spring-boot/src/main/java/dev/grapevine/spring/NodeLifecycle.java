package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import dev.grapevine.runtime.ExtensionHost;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.ContextRefreshedEvent;

/**
 * Stops the node after everything that may use it. A context that closes takes it out of the cluster before beans are
 * destroyed, so that they can take part in the hand-off. One that only stops, as for a checkpoint, suspends it.
 */
record NodeLifecycle(Grapevine node, ConfigurableApplicationContext context, boolean isIsolated)
        implements SmartLifecycle, ApplicationListener<ContextRefreshedEvent> {

    /** All beans have been created and started, so an RPC handler that is not registered now is missing. */
    @Override
    public void onApplicationEvent(ContextRefreshedEvent event) {
        if (context.equals(event.getApplicationContext()))
            ExtensionHost.of(node).setAwaitingHandlers(false);
    }

    /** The first start comes with the bean's creation, so that other beans can use the node in theirs. */
    @Override
    public void start() {
        ExtensionHost.of(node).resume();
    }

    @Override
    public void stop() {
        if (context.isClosed()) node.close();
        else ExtensionHost.of(node).suspend();
    }

    /** A suspended node has yet to leave when the context closes. */
    @Override
    public boolean isRunning() {
        return !node.isClosed()
                && (context.isClosed() || !ExtensionHost.of(node).driver().isSuspended());
    }

    /** The isolated node of a cached test context is in nobody's way, and keeps its ephemeral port and its leases. */
    @Override
    public boolean isPauseable() {
        return !isIsolated;
    }

    @Override
    public int getPhase() {
        return Phases.NODE;
    }
}
