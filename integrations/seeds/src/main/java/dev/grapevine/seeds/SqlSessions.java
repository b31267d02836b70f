package dev.grapevine.seeds;

import static dev.grapevine.seeds.SqlSession.TIMEOUT_SECONDS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import dev.grapevine.seeds.SqlSession.SqlFunction;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.function.LongSupplier;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Keeps one connection, on which calls take turns. While calls are slow, those behind them get further connections,
 * which are closed as soon as nobody waits. Thread-safe.
 */
final class SqlSessions {
    private static final int MAX_SESSIONS = 8;
    private static final long PATIENCE_NANOS = MILLISECONDS.toNanos(100);

    /** A call that a node began as it closed may arrive after the disconnect, and nobody would close its connection. */
    private static final long LATE_CALL_NANOS = SECONDS.toNanos(1);

    private final DataSource dataSource;
    private final LongSupplier connectClock;
    private final @Nullable ClassLoader drivers = Thread.currentThread().getContextClassLoader();
    private final Deque<SqlSession> idle = new ArrayDeque<>(); // guarded by this, like everything below
    private final Set<SqlSession> inUse = new HashSet<>();
    private final Queue<Thread> waiting = new ArrayDeque<>();
    private final Set<SqlConnector> unfinished = new HashSet<>(); // since the last success
    private @Nullable SqlConnector connector;
    private @Nullable Throwable connectFailure; // of the last attempt that has ended
    private long connectFailures;
    private long keepFromNanos = System.nanoTime();

    SqlSessions(DataSource dataSource) {
        this(dataSource, System::nanoTime);
    }

    /** @param connectClock times the attempts to connect, in nanoseconds */
    SqlSessions(DataSource dataSource, LongSupplier connectClock) {
        this.dataSource = dataSource;
        this.connectClock = connectClock;
    }

    /** Runs the work on a connection that nobody else uses meanwhile. */
    <T> T call(SqlFunction<SqlSession, T> work) throws SQLException {
        long startNanos = System.nanoTime();
        SqlSession session = take(startNanos);
        while (!session.isAlive()) {
            discard(session);
            session = take(startNanos);
        }
        boolean isSound = false;
        try {
            T result = work.apply(session);
            isSound = true;
            return result;
        } catch (SQLException e) {
            // After a failover, a connection that is still open may lead to a server that refuses all writes.
            isSound = SqlFailures.isTimeout(e);
            throw SqlFailures.ofStatement(e);
        } finally {
            if (isSound) giveBack(session, startNanos);
            else discard(session);
        }
    }

    private synchronized SqlSession take(long startNanos) throws SQLException {
        long failuresBefore = connectFailures;
        waiting.add(Thread.currentThread());
        try {
            while (idle.isEmpty() || !Thread.currentThread().equals(waiting.peek())) {
                long waitedNanos = System.nanoTime() - startNanos;
                boolean wasRefused = connectFailures > failuresBefore;
                if (waitedNanos >= SECONDS.toNanos(TIMEOUT_SECONDS)) throw whyNone();
                if (idle.isEmpty() && inUse.isEmpty()) {
                    if (wasRefused && connectFailure != null) throw SqlFailures.ofConnecting(connectFailure);
                    connect(startNanos);
                } else if (idle.isEmpty() && waitedNanos >= PATIENCE_NANOS && !wasRefused) connect(startNanos);
                NANOSECONDS.timedWait(this, PATIENCE_NANOS);
            }
            SqlSession session = idle.pop();
            inUse.add(session);
            return session;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new SQLException("interrupted while waiting for a connection", e);
        } finally {
            waiting.remove(Thread.currentThread());
            notifyAll();
        }
    }

    private void connect(long startNanos) {
        if (inUse.size() >= MAX_SESSIONS) return;
        long nowNanos = connectClock.getAsLong();
        unfinished.removeIf(SqlConnector::isDone);
        if (connector != null && connector.isPromising(nowNanos, unfinished.size())) return;
        connector = new SqlConnector(dataSource, nowNanos);
        connector.start(drivers, session -> onConnected(session, startNanos), this::onConnectFailed);
        unfinished.add(connector);
    }

    private void onConnected(SqlSession session, long startNanos) {
        synchronized (this) {
            connectFailure = null;
            unfinished.clear(); // or those that never end would slow the recovery from the next outage
        }
        giveBack(session, startNanos);
    }

    private synchronized void onConnectFailed(Throwable failure) {
        connectFailure = failure;
        connectFailures++;
        notifyAll();
    }

    private SQLException whyNone() {
        String within = " within " + TIMEOUT_SECONDS + " s";
        if (!inUse.isEmpty()) return SqlFailures.slowDatabase("earlier calls freed no connection" + within, null);
        if (connector == null || !connector.isQueued())
            return SqlFailures.absentDatabase("it accepted no connection" + within, null);
        // A pool also keeps its callers waiting while it cannot connect, and says so only when it gives up.
        SQLException last = connectFailure == null ? null : SqlFailures.ofConnecting(connectFailure);
        if (last != null && !(last instanceof SQLTransientConnectionException)) return last;
        return SqlFailures.busyPool("it lent no connection" + within, null);
    }

    private void giveBack(SqlSession session, long startNanos) {
        synchronized (this) {
            inUse.remove(session);
            if (idle.size() < Math.max(waiting.size(), startNanos - keepFromNanos >= 0 ? 1 : 0)) {
                idle.push(session);
                notifyAll();
                return;
            }
        }
        discard(session);
    }

    // Closing may wait for a server that has vanished.
    private void discard(SqlSession session) {
        synchronized (this) {
            inUse.remove(session);
        }
        try {
            Thread.ofPlatform().daemon().name("grapevine-jdbc-close").start(session::close);
        } catch (OutOfMemoryError e) { // the process's limit of threads; a pool would never get the connection back
            session.close();
        }
    }

    /** Closes the kept connection, and aborts the calls in flight. A later call connects again. */
    void disconnect() {
        List<SqlSession> kept;
        List<SqlSession> busy;
        synchronized (this) {
            keepFromNanos = System.nanoTime() + LATE_CALL_NANOS;
            kept = List.copyOf(idle);
            busy = List.copyOf(inUse);
            idle.clear();
        }
        busy.forEach(SqlSession::abort);
        kept.forEach(SqlSession::close);
    }
}
