package dev.grapevine.seeds;

import java.io.IOException;
import java.net.SocketTimeoutException;
import java.sql.SQLException;
import java.sql.SQLNonTransientConnectionException;
import java.sql.SQLRecoverableException;
import java.sql.SQLTimeoutException;
import java.sql.SQLTransientConnectionException;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Tells a busy pool, a slow database and an absent one apart, by the types and SQLSTATEs of their exceptions. */
final class SqlFailures {
    static final String CONSTRAINT_VIOLATED = "23"; // a class of SQLSTATE

    private static final int MAX_CAUSES = 10;

    private SqlFailures() {}

    static SQLException busyPool(String detail, @Nullable Throwable cause) {
        return new SQLTransientConnectionException("the connection pool is busy: " + detail, cause);
    }

    static SQLException slowDatabase(String detail, @Nullable Throwable cause) {
        return new SQLTimeoutException("the database is slow: " + detail, cause);
    }

    static SQLException absentDatabase(String detail, @Nullable Throwable cause) {
        return new SQLRecoverableException("the database is unreachable: " + detail, cause);
    }

    /** Returns a new exception for a failure to get a connection. */
    static SQLException ofConnecting(Throwable failure) {
        // A pool that gives up because it cannot connect names that as the cause.
        if (failure instanceof SQLTransientConnectionException timeout
                && timeout.getCause() == null
                && timeout.getSQLState() == null) return busyPool(String.valueOf(failure.getMessage()), failure);
        if (isConnectionFailure(failure)) return absentDatabase(String.valueOf(failure.getMessage()), failure);
        return new SQLException("cannot connect to the database: " + failure, failure);
    }

    /** Returns one of the exceptions above if it applies, and else the failure itself. */
    static SQLException ofStatement(SQLException failure) {
        if (isTimeout(failure)) return slowDatabase("a statement has timed out", failure);
        if (isConnectionFailure(failure)) return absentDatabase(String.valueOf(failure.getMessage()), failure);
        return failure;
    }

    /** Returns whether the failure says nothing about the statement, only about the way to the database. */
    static boolean isSlowOrAbsent(SQLException failure) {
        return isTimeout(failure) || isConnectionFailure(failure);
    }

    static boolean isTimeout(SQLException failure) {
        return causes(failure)
                .anyMatch(cause -> cause instanceof SQLTimeoutException
                        || cause instanceof SocketTimeoutException
                        || hasState(cause, "57014")); // cancelled
    }

    private static boolean isConnectionFailure(Throwable failure) {
        return causes(failure)
                .anyMatch(cause -> cause instanceof IOException
                        || cause instanceof SQLRecoverableException
                        || cause instanceof SQLNonTransientConnectionException
                        || hasState(cause, "08") // connection exception
                        || hasState(cause, "57P0")); // PostgreSQL shuts down or starts up
    }

    /** @param prefix an SQLSTATE, or its class */
    static boolean hasState(Throwable failure, String prefix) {
        return failure instanceof SQLException sql
                && String.valueOf(sql.getSQLState()).startsWith(prefix);
    }

    private static Stream<Throwable> causes(Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause).limit(MAX_CAUSES);
    }
}
