package dev.grapevine.core;

import java.util.Locale;

/**
 * The delivery guarantee that a publisher chooses for its messages. All of them deliver a message at most once per
 * process.
 */
public enum Guarantee {
    /**
     * Least traffic: a broadcast tree with lazy announcements and only short retention. At up to 10 % packet loss, a
     * member misses less than 1 % of the messages.
     */
    BEST_EFFORT,
    /** Every member receives each message within the retention window, even if it joined late or was unreachable. */
    RELIABLE,
    /** Like {@link #RELIABLE}, and members receive each publisher's messages in the order of publication. */
    FIFO;

    /** Returns whether messages are acknowledged and losses repaired. */
    public boolean isReliable() {
        return this != BEST_EFFORT;
    }

    /** Returns the name in lower case: {@code best-effort}. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
