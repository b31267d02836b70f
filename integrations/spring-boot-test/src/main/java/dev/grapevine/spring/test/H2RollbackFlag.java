package dev.grapevine.spring.test;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import org.springframework.test.util.ReflectionTestUtils;

/**
 * Older versions of H2, such as that of Spring Boot 3.5, mark a transaction that has undone a statement. Whoever then wants one of
 * its rows tries again and again, regardless of the lock timeout, until it ends. In a simulation it cannot end meanwhile. The mark only
 * serves to wake threads that wait inside H2, and there are none here.
 */
final class H2RollbackFlag {
    /** In {@code Transaction.statusAndLogId}, above 41 bits of the log's position and 4 of the status. */
    private static final long FLAG = 1L << 45;

    private H2RollbackFlag() {}

    static void clear(Connection connection) throws SQLException {
        if (connection.isClosed() || connection.getAutoCommit() || !isAffected(connection)) return;
        Object session = Objects.requireNonNull(ReflectionTestUtils.getField(connection, "session"));
        Object transaction = ReflectionTestUtils.getField(session, "transaction");
        if (transaction != null
                && ReflectionTestUtils.getField(transaction, "statusAndLogId") instanceof AtomicLong state)
            state.set(state.get() & ~FLAG);
    }

    private static boolean isAffected(Connection connection) throws SQLException {
        return connection.getMetaData().getDriverMajorVersion() == 2
                && connection.getMetaData().getDriverMinorVersion() < 6;
    }
}
