package io.elastickv.embedded.internal.meeting;

import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.HikariPoolMXBean;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Raises the limit of a HikariCP pool that cannot spare a connection. Programs written for release 0.4.0 may hold the
 * only connection of such a pool while they wait for the node. The pool itself opens the additional connection, with
 * its current credentials. Thread-safe.
 */
final class PoolGrowth {

    /** The room for one additional connection. */
    interface Slot {
        /** Lowers the limit again. If the pool is then too large, evicts a connection that the caller has returned. */
        void remove(@Nullable Connection returned);
    }

    private final DataSource dataSource;
    private volatile boolean mayBeHikari = true;

    /** Remembered because unwrapping runs application code, which may block. */
    private volatile @Nullable HikariLimits limits;

    PoolGrowth(DataSource dataSource) {
        this.dataSource = dataSource;
    }

    /** Returns the added slot, or null if the pool needs none or is of another kind. */
    @Nullable
    Slot addIfExhaustedOrBelow(int size) {
        try {
            if (mayBeHikari && dataSource.isWrapperFor(HikariDataSource.class)) {
                HikariDataSource pool = dataSource.unwrap(HikariDataSource.class);
                limits = new HikariLimits(pool);
                return Hikari.add(pool, size);
            }
        } catch (SQLException | RuntimeException | LinkageError expected) {
            // HikariCP is optional, and a data source need not support unwrapping.
        }
        mayBeHikari = false;
        return null;
    }

    /** Returns whether all connections of the pool are in use, or an empty optional if the pool does not tell. */
    Optional<Boolean> isExhausted() {
        HikariLimits known = limits;
        return known == null ? Optional.empty() : known.isExhausted();
    }

    /**
     * Removes a broken connection that the caller has returned. HikariCP does not recognize every driver's errors, and
     * does not validate a connection that was used in the last half second. Frequent attempts would therefore receive
     * the same broken connection for ever.
     */
    void discard(Connection returned) {
        HikariLimits known = limits;
        if (known != null) {
            known.evict(returned);
        }
    }

    private record HikariLimits(HikariDataSource pool) {
        void evict(Connection returned) {
            pool.evictConnection(returned);
        }

        Optional<Boolean> isExhausted() {
            return Optional.ofNullable(pool.getHikariPoolMXBean())
                    .map(running -> running.getActiveConnections() >= pool.getMaximumPoolSize());
        }
    }

    /** The methods lock the class, because several meeting places may share a pool. */
    private static final class Hikari {
        static synchronized @Nullable Slot add(HikariDataSource pool, int size) {
            int limit = pool.getMaximumPoolSize();
            HikariPoolMXBean running = pool.getHikariPoolMXBean();
            boolean exhausted = running != null && running.getActiveConnections() >= limit;
            // The default limit is negative until the pool has started.
            if (limit < 1 || (limit >= size && !exhausted)) {
                return null;
            }
            pool.setMaximumPoolSize(limit + 1);
            return returned -> remove(pool, returned);
        }

        private static synchronized void remove(HikariDataSource pool, @Nullable Connection returned) {
            pool.setMaximumPoolSize(Math.max(1, pool.getMaximumPoolSize() - 1));
            HikariPoolMXBean running = pool.getHikariPoolMXBean();
            if (returned != null && running != null && running.getTotalConnections() > pool.getMaximumPoolSize()) {
                pool.evictConnection(returned);
            }
        }
    }
}
