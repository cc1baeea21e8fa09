package io.elastickv.embedded.internal.meeting;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.IdentityHashMap;
import java.util.Objects;
import java.util.Optional;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Supplies the connection for one statement. While nodes run, the statements share a {@link KeptConnection}. Otherwise
 * each statement borrows a connection, so that a meeting place needs no closing. Thread-safe.
 */
final class Connections {

    /** Uses a connection, and leaves the connection open. */
    interface Use<T, E extends Exception> {
        T apply(Connection connection) throws SQLException, E;
    }

    private record Shared(KeptConnection connection, int nodes) {}

    /** The data sources of the running nodes. A connection for each meeting place could use a pool up. */
    @GuardedBy("RESERVED")
    private static final IdentityHashMap<DataSource, Shared> RESERVED = new IdentityHashMap<>();

    private final DataSource dataSource;
    private final PoolGrowth growth;
    private volatile @Nullable KeptConnection kept;

    Connections(DataSource dataSource) {
        this.dataSource = dataSource;
        this.growth = new PoolGrowth(dataSource);
    }

    /** Keeps a connection until each result of this method has been closed once. */
    AutoCloseable reserve() {
        Shared shared;
        synchronized (RESERVED) {
            Shared earlier = RESERVED.get(dataSource);
            shared = earlier == null
                    ? new Shared(KeptConnection.start(dataSource, growth), 1)
                    : new Shared(earlier.connection(), earlier.nodes() + 1);
            RESERVED.put(dataSource, shared);
        }
        kept = shared.connection();
        return this::release;
    }

    private void release() {
        Shared shared;
        synchronized (RESERVED) {
            shared = Objects.requireNonNull(RESERVED.remove(dataSource));
            if (shared.nodes() > 1) {
                RESERVED.put(dataSource, new Shared(shared.connection(), shared.nodes() - 1));
                return;
            }
        }
        shared.connection().close();
    }

    /** See {@link KeptConnection#whyStalled}. */
    Optional<String> whyStalled(long nanos) {
        return Optional.ofNullable(kept).flatMap(shared -> shared.whyStalled(nanos));
    }

    /** See {@link KeptConnection#inspect}. */
    void inspect(Connection connection, SqlDialect dialect) {
        Optional.ofNullable(kept).ifPresent(shared -> shared.inspect(connection, dialect));
    }

    <T, E extends Exception> T use(Use<T, E> use) throws SQLException, E {
        KeptConnection shared = kept;
        try (KeptConnection.Turn turn = shared == null ? null : shared.awaitTurn()) {
            if (turn != null) {
                return turn.run(use);
            }
        }
        PoolGrowth.Slot slot = growth.addIfExhaustedOrBelow(1);
        Connection used = null;
        boolean broken = false;
        try (Connection connection = dataSource.getConnection()) {
            used = connection;
            try {
                return use.apply(connection);
            } catch (Exception e) {
                broken = !isValid(connection);
                throw e;
            }
        } finally {
            if (slot != null) {
                slot.remove(used);
            }
            if (broken && used != null) {
                growth.discard(used);
            }
        }
    }

    /** Returns whether a connection still works after a statement has failed. */
    static boolean isValid(Connection connection) {
        try {
            return connection.isValid(1);
        } catch (SQLException | RuntimeException expected) {
            return false; // The statement reports its own failure.
        }
    }
}
