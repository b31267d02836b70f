package dev.grapevine.core;

import java.util.Locale;

/**
 * The delivery guarantee that a publisher chooses for its messages. With each of them, a node's process receives a
 * message at most once.
 */
public enum Guarantee {
    /**
     * Least traffic: a broadcast tree and announcements, without long storage. If a member's links lose at most a tenth
     * of their packets, it misses fewer than one message in a hundred.
     */
    BEST_EFFORT,
    /** Every member receives each message within the retention window, even if it joined late or was away. */
    RELIABLE,
    /** Like {@link #RELIABLE}, and members receive each publisher's messages in the order of publication. */
    FIFO;

    /** Whether nodes confirm messages and repair losses. */
    public boolean isReliable() {
        return this != BEST_EFFORT;
    }

    /** The name in lower case: {@code best-effort}. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
