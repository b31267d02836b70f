package dev.grapevine.cli.output;

import dev.grapevine.agent.Settings.LogFormat;
import dev.grapevine.agent.Settings.LogLevel;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.logging.ConsoleHandler;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.Logger;

/** Configures the log, which goes through SLF4J and {@code java.util.logging} to stderr. */
public final class Logging {
    static {
        // The JDK reads this once, when the first handler or logger is created.
        System.getProperties().putIfAbsent("java.util.logging.manager", LastingLogManager.class.getName());
    }

    private static final String NODE = "dev.grapevine.Grapevine";
    private static final Handler STDERR = new ConsoleHandler();
    private static final Map<String, Logger> CONFIGURED = new HashMap<>(); // the JDK holds loggers only weakly

    private Logging() {}

    /** Sets the log up for a command that reports on its nodes itself, so that they log only errors. */
    public static synchronized void forCommand() {
        Logger root = Logger.getLogger("");
        for (Handler handler : root.getHandlers()) root.removeHandler(handler);
        root.addHandler(STDERR);
        STDERR.setLevel(Level.ALL);
        STDERR.setFormatter(new LogFormatter(LogFormat.TEXT));
        set(NODE, Level.SEVERE);
        // Spark logs every step, and every message that it drops during shutdown. Its failures arrive as exceptions.
        set("org.apache", Level.OFF);
        set("org.apache.spark.scheduler.TaskSchedulerImpl", Level.WARNING);
        // Javalin logs its startup, and Jetty warns about each malformed request, which would let clients flood the
        // log.
        set("io.javalin", Level.WARNING);
        set("org.eclipse.jetty", Level.SEVERE);
    }

    /** Turns the log off until the result is run. That suits simulated nodes, whose errors are injected faults. */
    public static synchronized Runnable silence() {
        Map<Logger, Level> before = new HashMap<>();
        for (String name : List.of("dev.grapevine", NODE)) {
            Logger logger = Logger.getLogger(name);
            before.put(logger, logger.getLevel());
            logger.setLevel(Level.OFF);
        }
        return () -> before.forEach(Logger::setLevel);
    }

    /** Changes the log for an agent. */
    public static synchronized void forAgent(LogLevel level, LogFormat format) {
        Level threshold = switch (level) {
            case ERROR -> Level.SEVERE;
            case WARN -> Level.WARNING;
            case INFO -> Level.INFO;
            case DEBUG -> Level.FINE;
        };
        set("dev.grapevine", threshold);
        set(NODE, threshold);
        STDERR.setFormatter(new LogFormatter(format));
    }

    private static void set(String name, Level level) {
        CONFIGURED.computeIfAbsent(name, Logger::getLogger).setLevel(level);
    }
}
