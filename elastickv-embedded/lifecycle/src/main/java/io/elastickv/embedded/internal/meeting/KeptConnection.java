package io.elastickv.embedded.internal.meeting;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.common.OncePerInterval;
import io.elastickv.embedded.internal.shared.Uninterruptibly;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.BrokenBarrierException;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps one connection of the application's pool, because the application's threads may hold all other connections
 * while they wait for the node (ADR 0095). Thread-safe.
 *
 * <p>Only background threads wait for the pool. The newest connection that they have borrowed is the kept one, and an
 * older connection returns to the pool after its statement. A statement that finds the kept connection busy asks for
 * another one, and takes whichever is free first. Another connection is also requested every second, so that the pool
 * can validate and retire its connections, and sees no leak.
 */
final class KeptConnection {
    private static final Logger LOG = LoggerFactory.getLogger(KeptConnection.class);

    /** The application may need two connections at once, as for a nested transaction or a migration. */
    private static final int LEAST_POOL_SIZE = 3;

    private static final long PROBE_MILLIS = 500;
    private static final long TICK_MILLIS = 1_000;
    private static final long STALL_NANOS = 2_000_000_000L;

    private final DataSource dataSource;
    private final PoolGrowth growth;
    private final ExecutorService threads = Environment.SYSTEM.newPool("elastickv-jdbc", Environment.UNBOUNDED);
    private final OncePerInterval stallWarnings = new OncePerInterval(Duration.ofMinutes(1));
    private final OncePerInterval poolWarnings = new OncePerInterval(Duration.ofMinutes(1));

    /** The statements that wait or run, oldest first. */
    @GuardedBy("this")
    private final Queue<Turn> turns = new ArrayDeque<>();

    @GuardedBy("this")
    private final Queue<Turn> waiting = new ArrayDeque<>();

    @GuardedBy("this")
    private @Nullable Connection idle;

    /** The statement that has the newest connection. */
    @GuardedBy("this")
    private @Nullable Turn holder;

    /** The number of threads that wait for the pool. */
    @GuardedBy("this")
    private int borrowers;

    @GuardedBy("this")
    private boolean closed;

    @GuardedBy("this")
    private PoolGrowth.@Nullable Slot slot;

    /** Whether the pool is known to be large enough. Until then, no connection is kept. */
    private volatile boolean keeps;

    /** Whether the last probe has held a connection in vain, and may have delayed the application. */
    private volatile boolean probeTimedOut;

    /** Why the latest attempt to borrow a connection has failed, or null if it succeeded or the reason is unknown. */
    private volatile @Nullable DatabaseFailure refusal;

    /** Whether the connections are known to bypass any pooler, or null before the first statement. */
    private volatile @Nullable Boolean direct;

    private KeptConnection(DataSource dataSource, PoolGrowth growth) {
        this.dataSource = dataSource;
        this.growth = growth;
    }

    static KeptConnection start(DataSource dataSource, PoolGrowth growth) {
        KeptConnection kept = new KeptConnection(dataSource, growth);
        kept.growIfNeeded();
        kept.threads.execute(kept::maintain);
        return kept;
    }

    private synchronized void growIfNeeded() {
        if (!keeps && !closed) {
            slot = growth.addIfExhaustedOrBelow(LEAST_POOL_SIZE);
            if (slot != null) {
                keeps = true;
            }
        }
    }

    /** One statement's use of a connection. */
    final class Turn implements AutoCloseable {
        private final long beganNanos = System.nanoTime();
        private @Nullable Connection connection;
        private @Nullable Throwable failure;
        private boolean failed;

        <T, E extends Exception> T run(Connections.Use<T, E> use) throws SQLException, E {
            failed = true;
            T result = use.apply(Objects.requireNonNull(connection));
            failed = false;
            return result;
        }

        @Override
        public void close() {
            Connection used = Objects.requireNonNull(connection);
            boolean intact = false;
            try {
                intact = !failed || Connections.isValid(used);
            } finally {
                giveBack(finish(this, intact));
            }
            if (!intact) {
                growth.discard(used);
            }
        }
    }

    /** Waits for a connection, in the order of arrival. Returns null if the last node has closed. */
    synchronized @Nullable Turn awaitTurn() throws SQLException {
        if (closed) {
            return null;
        }
        Turn turn = new Turn();
        try {
            turns.add(turn);
            waiting.add(turn);
            dispatch();
            while (turn.connection == null && turn.failure == null && !closed) {
                wait();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            turn.failure = new SQLException("the wait for a connection was interrupted", e);
        } finally {
            if (turn.connection == null) {
                waiting.remove(turn);
                turns.remove(turn);
            }
        }
        if (turn.connection == null && turn.failure != null) {
            throw new SQLException(turn.failure.getMessage(), turn.failure);
        }
        return turn.connection == null ? null : turn;
    }

    /** Returns the connection that must go back to the pool, if any. */
    private synchronized @Nullable Connection finish(Turn turn, boolean intact) {
        turns.remove(turn);
        Connection surplus = turn.connection;
        if (turn.equals(holder)) {
            holder = null;
            if (intact && keeps && !closed) {
                idle = surplus;
                surplus = null;
            }
        }
        dispatch();
        return surplus;
    }

    /** Takes a borrowed connection, and returns the connection that must go back to the pool, if any. */
    private synchronized @Nullable Connection adopt(Connection borrowed) {
        borrowers--;
        if (closed || (!keeps && waiting.isEmpty())) {
            return borrowed;
        }
        Connection older = idle;
        idle = borrowed;
        holder = null;
        dispatch();
        return older;
    }

    @GuardedBy("this")
    private void dispatch() {
        if (idle != null && !waiting.isEmpty()) {
            Turn next = waiting.remove();
            next.connection = idle;
            idle = null;
            holder = next;
            notifyAll();
        }
        for (int missing = waiting.size() - borrowers; missing > 0; missing--) {
            startBorrower(null);
        }
    }

    @GuardedBy("this")
    private void startBorrower(@Nullable CyclicBarrier probe) {
        if (!closed) {
            borrowers++;
            try {
                threads.execute(() -> borrow(probe));
            } catch (OutOfMemoryError e) { // The system cannot start a thread.
                borrowingFailed(e);
            }
        }
    }

    private void borrow(@Nullable CyclicBarrier probe) {
        Connection connection = null;
        try {
            connection = dataSource.getConnection();
            connection.getMetaData(); // A lazy proxy takes its connection from the pool only now.
            refusal = null;
            if (probe != null) {
                awaitOthers(probe);
            }
        } catch (Throwable e) { // The data source is application code.
            giveBack(connection);
            boolean hasConnection = borrowingFailed(e);
            refusal = DatabaseFailure.of(e).orElse(null);
            if (hasConnection && probe == null) {
                warnOfPool("continues with its present connection, because it cannot get another one", e);
            }
            return;
        }
        giveBack(adopt(connection));
    }

    private void awaitOthers(CyclicBarrier probe) throws InterruptedException {
        try {
            probe.await(PROBE_MILLIS, TimeUnit.MILLISECONDS);
            keeps = true;
        } catch (TimeoutException | BrokenBarrierException e) {
            probeTimedOut = true;
            growIfNeeded();
        }
    }

    /** Returns whether a connection is left. Otherwise, fails a statement that no other borrower can serve. */
    private synchronized boolean borrowingFailed(Throwable failure) {
        borrowers--;
        boolean hasConnection = idle != null || holder != null;
        if (!closed && !hasConnection && waiting.size() > borrowers) {
            waiting.remove().failure = failure;
            notifyAll();
        }
        return hasConnection && !closed;
    }

    private void giveBack(@Nullable Connection connection) {
        try {
            if (connection != null) {
                connection.close();
            }
        } catch (SQLException | RuntimeException e) {
            warnOfPool("cannot return a connection", e);
        }
    }

    private void warnOfPool(String problem, Throwable cause) {
        if (poolWarnings.tryAcquire(System.nanoTime())) {
            LOG.warn("the meeting place {}: {}", problem, DatabaseFailure.explain(cause));
        }
    }

    private void maintain() {
        long probeTick = 0;
        long probeGap = 1;
        for (long tick = 0; ; tick++) {
            if (probeTimedOut) {
                probeTimedOut = false;
                probeTick = tick + probeGap - 1;
                probeGap *= 4;
            }
            try {
                renew(tick >= probeTick);
                warnIfStalled();
            } catch (OutOfMemoryError expected) {
                // The application may free its heap before the next tick.
            }
            if (threads.isShutdown() || !Environment.SYSTEM.pause(TICK_MILLIS)) {
                break;
            }
        }
        Thread.interrupted(); // A pool may discard a connection that an interrupted thread returns.
        Connection last;
        PoolGrowth.Slot added;
        synchronized (this) {
            added = slot;
            last = idle;
            idle = null;
        }
        giveBack(last);
        if (added != null) {
            added.remove(last);
        }
    }

    /** JDBC does not reveal the size of a pool, so a probe tries to hold several connections at the same time. */
    private synchronized void renew(boolean mayProbe) {
        if (keeps && borrowers == 0) {
            startBorrower(null);
        } else if (!keeps && mayProbe && borrowers <= waiting.size()) {
            CyclicBarrier probe = new CyclicBarrier(LEAST_POOL_SIZE);
            for (int i = 0; i < LEAST_POOL_SIZE; i++) {
                startBorrower(probe);
            }
        }
    }

    private void warnIfStalled() {
        whyStalled(STALL_NANOS)
                .filter(reason -> stallWarnings.tryAcquire(System.nanoTime()))
                .ifPresent(reason -> LOG.warn(
                        "a statement of the meeting place has been waiting for more than {} s. {}",
                        Duration.ofNanos(STALL_NANOS).toSeconds(),
                        reason));
    }

    /** Explains what the oldest statement waits for, if that statement has waited for at least the given time. */
    Optional<String> whyStalled(long nanos) {
        boolean hasConnection;
        synchronized (this) {
            Turn oldest = turns.peek();
            if (oldest == null || System.nanoTime() - oldest.beganNanos < nanos) {
                return Optional.empty();
            }
            hasConnection = oldest.connection != null;
        }
        return Optional.of(hasConnection ? whyNoAnswer() : whyNoConnection());
    }

    private String whyNoAnswer() {
        String reason = "The node has a connection, but the database does not answer. Check that the database and any"
                + " synchronous standby are running and reachable, and look for locks on the meeting place's tables";
        return Boolean.TRUE.equals(direct)
                ? reason
                : reason + ". If the database is healthy, a pooler such as PgBouncer may have no free server"
                        + " connection. " + DatabaseFailure.BYPASS_POOLER;
    }

    private String whyNoConnection() {
        Optional<Boolean> exhausted = growth.isExhausted();
        if (exhausted.orElse(false)) {
            return "All connections of the pool are in use. " + DatabaseFailure.ENLARGE_POOL;
        }
        DatabaseFailure known = refusal;
        if (known != null && known != DatabaseFailure.POOL_EXHAUSTED) {
            return known.advice();
        }
        return exhausted.isPresent()
                ? "The pool has room for a connection, but cannot open one. Check that the database is running and"
                        + " reachable, and accepts the login"
                : "The data source returns no connection. Check that the database is running and reachable. If so,"
                        + " the application may hold the database connections that the node needs. "
                        + DatabaseFailure.ENLARGE_POOL;
    }

    /** Learns once whether a pooler can be the reason for a stall. */
    void inspect(Connection connection, SqlDialect dialect) {
        if (direct == null) {
            direct = Poolers.isDirect(connection, dialect);
        }
    }

    /** Returns the kept connection to the pool. A connection that is in use follows after its statement. */
    void close() {
        synchronized (this) {
            closed = true;
            notifyAll();
        }
        threads.shutdownNow();
        Uninterruptibly.await(TimeUnit.MILLISECONDS.toNanos(500), threads::awaitTermination);
    }
}
