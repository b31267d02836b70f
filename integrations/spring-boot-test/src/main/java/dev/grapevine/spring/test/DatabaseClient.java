package dev.grapevine.spring.test;

import java.io.PrintWriter;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.sql.SQLNonTransientConnectionException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.logging.Logger;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * The connections of one process to the {@link SharedDatabase}. H2 would wait for a row lock in real time. Here the statement fails at
 * once, which undoes only that statement, and is tried again whenever another transaction has ended.
 */
final class DatabaseClient implements DataSource {
    /** H2's {@code ErrorCode.LOCK_TIMEOUT_1}. */
    private static final int LOCKED = 50200;

    /** For a statement without a timeout; InnoDB's default. It also ends deadlocks, which H2 cannot see. */
    private static final Duration LOCK_TIMEOUT = Duration.ofSeconds(50);

    private final SharedDatabase database;
    private final Runnable latency;
    private final Set<Connection> connections = new LinkedHashSet<>();
    private boolean isDisconnected;

    /** @param latency lets the time pass that a write takes to reach the database */
    DatabaseClient(SharedDatabase database, Runnable latency) {
        this.database = database;
        this.latency = latency;
    }

    /** The database rolls back what a process leaves open. */
    void disconnect() {
        isDisconnected = true;
        for (Connection connection : connections) {
            try (connection) {
                if (!connection.isClosed() && !connection.getAutoCommit()) connection.rollback();
            } catch (SQLException e) {
                throw new IllegalStateException("cannot roll back a transaction of a process that has ended", e);
            }
        }
        connections.clear();
        database.onRelease();
    }

    @Override
    public Connection getConnection() throws SQLException {
        if (isDisconnected) throw new SQLNonTransientConnectionException("the process has ended");
        Connection real = database.connect();
        connections.add(real);
        return proxy(
                Connection.class,
                (proxy, method, arguments) -> onConnection(real, (Connection) proxy, new Call(method, arguments)));
    }

    private @Nullable Object onConnection(Connection real, Connection proxy, Call call) throws Throwable {
        String name = call.method.getName();
        if (name.equals("rollback") && isDisconnected) return null;
        if (name.equals("commit")) latency.run();
        Object result = call.on(real);
        if (name.equals("rollback")) H2RollbackFlag.clear(real);
        if (name.equals("close")) connections.remove(real);
        if (Set.of("commit", "rollback", "close", "setAutoCommit").contains(name)) database.onRelease();
        return result instanceof Statement statement
                ? proxy(call.method.getReturnType(), new Retrying(statement, real, proxy))
                : result;
    }

    private static <T> T proxy(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(
                DatabaseClient.class.getClassLoader(),
                new Class<?>[] {type},
                (proxy, method, arguments) -> method.getName().equals("equals")
                        ? Boolean.valueOf(proxy == arguments[0])
                        : handler.invoke(proxy, method, arguments)));
    }

    private static final class Call {
        final Method method;
        private final @Nullable Object @Nullable [] arguments;

        Call(Method method, @Nullable Object @Nullable [] arguments) {
            this.method = method;
            this.arguments = arguments;
        }

        @Nullable
        Object on(Object target) throws Throwable {
            try {
                return method.invoke(target, arguments);
            } catch (InvocationTargetException e) {
                throw e.getTargetException();
            }
        }
    }

    private final class Retrying implements InvocationHandler {
        private final Statement real;
        private final Connection session;
        private final Connection connection; // its proxy
        private final List<Call> batch =
                new ArrayList<>(); // the calls that have built it, since H2 forgets a failed one

        Retrying(Statement real, Connection session, Connection connection) {
            this.session = session;
            this.real = real;
            this.connection = connection;
        }

        @Override
        public @Nullable Object invoke(Object proxy, Method method, @Nullable Object @Nullable [] arguments)
                throws Throwable {
            Call call = new Call(method, arguments);
            String name = method.getName();
            if (name.equals("getConnection")) return connection;
            if (name.startsWith("set") || name.startsWith("clear") || name.equals("addBatch")) batch.add(call);
            if (!name.startsWith("execute")) return call.on(real);
            if (!name.equals("executeQuery")) latency.run();
            try {
                return execute(call);
            } finally {
                batch.clear();
            }
        }

        private @Nullable Object execute(Call call) throws Throwable {
            int seconds = real.getQueryTimeout();
            Duration deadline = database.now().plus(seconds > 0 ? Duration.ofSeconds(seconds) : LOCK_TIMEOUT);
            boolean isBatch = call.method.getName().endsWith("Batch");
            while (true) {
                try {
                    return isBatch ? executeBatch(call) : call.on(real);
                } catch (SQLException e) {
                    H2RollbackFlag.clear(session);
                    if (e.getErrorCode() != LOCKED || !database.awaitRelease(deadline)) throw e;
                }
                if (isBatch) for (Call step : batch) step.on(real);
            }
        }

        /** Undoes all of a batch that meets a lock. */
        private @Nullable Object executeBatch(Call call) throws Throwable {
            boolean autoCommit = session.getAutoCommit();
            session.setAutoCommit(false);
            Savepoint before = session.setSavepoint();
            try {
                return call.on(real);
            } catch (SQLException e) {
                if (e.getErrorCode() == LOCKED) session.rollback(before);
                throw e;
            } finally {
                session.setAutoCommit(autoCommit);
            }
        }
    }

    @Override
    public Connection getConnection(String user, String password) throws SQLException {
        return getConnection();
    }

    @Override
    public @Nullable PrintWriter getLogWriter() {
        return null;
    }

    @Override
    public void setLogWriter(PrintWriter writer) {}

    @Override
    public int getLoginTimeout() {
        return 0;
    }

    @Override
    public void setLoginTimeout(int seconds) {}

    @Override
    public Logger getParentLogger() throws SQLFeatureNotSupportedException {
        throw new SQLFeatureNotSupportedException();
    }

    @Override
    public <T> T unwrap(Class<T> type) throws SQLException {
        if (!isWrapperFor(type)) throw new SQLException("the data source of a simulated test is no " + type.getName());
        return type.cast(this);
    }

    @Override
    public boolean isWrapperFor(Class<?> type) {
        return type.isInstance(this);
    }
}
