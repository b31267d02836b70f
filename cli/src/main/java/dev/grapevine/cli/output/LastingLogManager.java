package dev.grapevine.cli.output;

import java.util.logging.LogManager;

/**
 * Keeps the log working until the process ends. The JDK resets it in a shutdown hook, which runs at the same time as the
 * hooks that close nodes. Public because the JDK instantiates it.
 */
public final class LastingLogManager extends LogManager {
    /** Keeps the handlers and levels. Nothing needs closing, since each message is flushed to stderr. */
    @Override
    public void reset() {}
}
