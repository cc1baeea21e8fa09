package io.elastickv.embedded.internal.meeting;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.sql.Connection;
import java.sql.SQLException;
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

    private final DataSource dataSource;
    private final PoolGrowth growth;
    private volatile @Nullable KeptConnection kept;

    @GuardedBy("this")
    private int nodes;

    Connections(DataSource dataSource) {
        this.dataSource = dataSource;
        this.growth = new PoolGrowth(dataSource);
    }

    /** Keeps a connection until each result of this method has been closed once. */
    synchronized AutoCloseable reserve() {
        KeptConnection shared = kept == null ? KeptConnection.start(dataSource, growth) : kept;
        kept = shared;
        nodes++;
        return () -> release(shared);
    }

    private synchronized void release(KeptConnection shared) {
        if (--nodes == 0) {
            kept = null;
            shared.close();
        }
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
        try (Connection connection = dataSource.getConnection()) {
            used = connection;
            return use.apply(connection);
        } finally {
            if (slot != null) {
                slot.remove(used);
            }
        }
    }
}
