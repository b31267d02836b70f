package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import org.springframework.context.SmartLifecycle;

/**
 * Closes the node when the application stops: after the web server has answered its last requests, and while all beans
 * still work, so that they can hand over what this node owns.
 */
final class NodeLifecycle implements SmartLifecycle {
    /** Spring Boot drains its web server in phase {@code MAX - 1024} and stops it in {@code MAX - 2048}. */
    private static final int AFTER_THE_WEB_SERVER = SmartLifecycle.DEFAULT_PHASE - 3072;

    private final Grapevine node;

    NodeLifecycle(Grapevine node) {
        this.node = node;
    }

    @Override
    public void start() {} // the node has run since its bean was made

    @Override
    public void stop() {
        node.close();
    }

    @Override
    public boolean isRunning() {
        return !node.isClosed();
    }

    @Override
    public int getPhase() {
        return AFTER_THE_WEB_SERVER;
    }
}
