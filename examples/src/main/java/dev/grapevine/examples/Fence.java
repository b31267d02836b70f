package dev.grapevine.examples;

import dev.grapevine.Ring;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;

/**
 * Lets a database reject the late writes of a key's former owner, with the {@link Ring#fencingToken}. It needs one row
 * per key in {@code CREATE TABLE fences (name VARCHAR(255) PRIMARY KEY, token BIGINT NOT NULL)}, starting at 0.
 */
public final class Fence {
    private Fence() {}

    /**
     * Returns whether the transaction may go on; if not, roll it back. Call this first in every transaction on the key.
     * The update locks the row, so transactions of two owners cannot interleave.
     */
    public static boolean enter(Connection transaction, String key, long token) throws SQLException {
        try (PreparedStatement update =
                transaction.prepareStatement("UPDATE fences SET token = ? WHERE name = ? AND token <= ?")) {
            update.setLong(1, token);
            update.setString(2, key);
            update.setLong(3, token);
            return update.executeUpdate() == 1;
        }
    }
}
