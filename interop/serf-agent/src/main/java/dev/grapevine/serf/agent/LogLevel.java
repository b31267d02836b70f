package dev.grapevine.serf.agent;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The agent's log levels, lowest first, with the names in its log lines. */
enum LogLevel {
    TRACE,
    DEBUG,
    INFO,
    WARN,
    ERR;

    /** Returns the level with this name, ignoring case, or null. */
    static @Nullable LogLevel parse(String name) {
        for (LogLevel level : values()) if (level.name().equals(name.toUpperCase(Locale.ROOT))) return level;
        return null;
    }
}
