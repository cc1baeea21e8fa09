package io.elastickv.embedded.it.disposable;

import static io.elastickv.embedded.DisposableCluster.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import io.elastickv.api.Bytes;
import io.elastickv.api.ClusterEvent;
import io.elastickv.api.Codecs;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.FencedLock;
import io.elastickv.api.KeyValueStore;
import io.elastickv.embedded.DisposableCluster;
import io.elastickv.embedded.MeetingPlace;
import io.elastickv.embedded.MeetingPlaceWait;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.Executor;
import org.h2.jdbcx.JdbcConnectionPool;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests disposable nodes whose callers occupy the application's connections and threads. */
@Tag("ci")
@Timeout(120)
final class BusyApplicationIT {

    private static final Bytes KEY = Bytes.utf8("key");

    /** Stands for an executor whose threads are all blocked. */
    private static final Executor OCCUPIED = task -> {};

    @TempDir
    Path root;

    private String url() {
        return "jdbc:h2:" + root.resolve("database");
    }

    @Test
    void aClusterIsFoundedStoppedAndRestoredWhileTheCallerHoldsTheOnlyConnection() throws SQLException {
        try (HikariDataSource pool = new HikariDataSource()) {
            pool.setJdbcUrl(url());
            pool.setMaximumPoolSize(1);
            try (Connection held = pool.getConnection();
                    DisposableCluster cluster = new DisposableCluster(
                            root,
                            builder -> builder.shards(1)
                                    .meetingPlace(MeetingPlace.jdbc(pool))
                                    .callbackExecutor(OCCUPIED))) {
                ElastickvNode first = cluster.startReady(1).get(0);
                FencedLock lock = first.coordination().lock("lock");
                lock.lock();
                first.map("map", Codecs.utf8(), Codecs.utf8()).put("key", "value");
                lock.unlock();
                cluster.stop(cluster.running());

                assertThat(cluster.start()
                                .map("map", Codecs.utf8(), Codecs.utf8())
                                .get("key"))
                        .contains("value");
                assertThat(held.isClosed()).isFalse();
                cluster.stop(cluster.running());
            }
        }
    }

    @Test
    void aWriteIsShippedWhileTheCallerHoldsTheRestOfAnyPool() throws SQLException {
        JdbcConnectionPool pool = JdbcConnectionPool.create(url(), "sa", "");
        try (DisposableCluster cluster = new DisposableCluster(
                root,
                builder -> builder.shards(1)
                        .meetingPlace(MeetingPlace.jdbc(pool))
                        .waitForMeetingPlace(MeetingPlaceWait.ALWAYS))) {
            KeyValueStore store = cluster.startReady(1).get(0).store().withTimeout(PATIENCE);
            try (Connection held = pool.getConnection()) {
                pool.setMaxConnections(1);
                store.put(KEY, KEY);
                cluster.stop(cluster.running());
                assertThat(held.isClosed()).isFalse();
            }
            await().until(() -> pool.getActiveConnections() == 0);
        } finally {
            pool.dispose();
        }
    }

    @Test
    void aCallerWithTheOnlyConnectionOfAnotherPoolGivesWayToTheSurvivor() throws SQLException {
        JdbcConnectionPool pool = JdbcConnectionPool.create(url(), "sa", "");
        pool.setMaxConnections(1);
        JdbcConnectionPool otherPool = JdbcConnectionPool.create(url(), "sa", "");
        otherPool.setMaxConnections(1); // A kept connection would outlive the pool.
        try (DisposableCluster cluster = new DisposableCluster(root, builder -> builder.shards(1))) {
            ElastickvNode survivor = cluster.start(builder -> builder.meetingPlace(MeetingPlace.jdbc(pool)));
            survivor.awaitReady(PATIENCE);
            ElastickvNode crashed = cluster.start(builder -> builder.meetingPlace(MeetingPlace.jdbc(otherPool)));
            crashed.awaitReady(PATIENCE);
            KeyValueStore store = survivor.store().withTimeout(PATIENCE);

            try (Connection held = pool.getConnection()) {
                otherPool.dispose();
                cluster.isolate(crashed);
                assertThatThrownBy(() -> store.put(KEY, KEY)).hasMessageContaining("may hold the database connections");
                // The first write to a map waits for the map policies, and must give way long before its timeout too.
                var map = survivor.map("map", Codecs.utf8(), Codecs.utf8()).withTimeout(Duration.ofDays(1));
                assertThatThrownBy(() -> map.put("key", "value"))
                        .hasMessageContaining("may hold the database connections");
                await().atMost(PATIENCE)
                        .until(() -> !cluster.events(survivor, ClusterEvent.MajorityLost.class)
                                .isEmpty());
                assertThat(held.isClosed()).isFalse();
            }

            await().atMost(PATIENCE)
                    .ignoreExceptionsInstanceOf(ElastickvException.class)
                    .untilAsserted(() -> store.put(KEY, KEY));
            assertThat(cluster.events(survivor, ClusterEvent.MajorityLost.class))
                    .allSatisfy(event -> assertThat(event.description()).doesNotContain("accept"));
        } finally {
            pool.dispose();
        }
    }
}
