package io.elastickv.spring.cache;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Limits;
import io.elastickv.embedded.LocalCluster;
import java.time.Duration;
import java.util.UUID;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.cache.Cache;
import org.springframework.transaction.SavepointManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

class CacheTransactionsIT {
    private static LocalCluster cluster;
    private static ElastickvCacheManager manager;

    private final Cache cache = manager.getCache(UUID.randomUUID().toString());
    private boolean losesConnection;

    @BeforeAll
    static void start() {
        cluster = LocalCluster.builder()
                .nodes(1)
                .shards(1)
                .requestTimeout(Duration.ofSeconds(60))
                .startAndAwaitReady();
        manager = new ElastickvCacheManager(
                cluster.node(0), CacheSettings.defaults().withoutNullValues().withTransactionAwareness());
    }

    @AfterAll
    static void stop() {
        manager.close();
        cluster.close();
    }

    @BeforeEach
    void fill() {
        cache.put("a", "old");
        cache.put("b", "old");
    }

    @Test
    void changesTakeEffectAtTheCommitInTheirOrder() {
        transact(status -> {
            cache.put("c", "cleared");
            cache.clear();
            cache.put("a", "new");
            cache.put("d", "evicted");
            cache.evict("d");
            assertThat(get("a")).isEqualTo("old");
        });
        assertThat(new String[] {get("a"), get("b"), get("c"), get("d")}).containsExactly("new", null, null, null);
    }

    @Test
    void aRollbackDropsTheChangesAndTheLoadedValues() {
        transact(status -> {
            cache.put("a", "new");
            cache.evict("b");
            cache.clear();
            assertThat(cache.get("c", () -> "uncommitted")).isEqualTo("uncommitted");
            status.setRollbackOnly();
        });
        transact(status -> cache.get("d", () -> "loaded"));
        assertThat(new String[] {get("a"), get("b"), get("c"), get("d")}).containsExactly("old", "old", null, "loaded");
    }

    @Test
    void aRollbackToASavepointDropsOnlyTheLaterChanges() {
        transact(status -> {
            cache.put("a", "new");
            Object savepoint = status.createSavepoint();
            cache.put("b", "new");
            status.rollbackToSavepoint(savepoint);
            cache.put("c", "new");
        });
        assertThat(new String[] {get("a"), get("b"), get("c")}).containsExactly("new", "old", "new");
    }

    @Test
    void aFailedChangeDoesNotStopTheFollowingChanges() {
        ElastickvNode closing = cluster.startClient("closing");
        try (ElastickvCacheManager other =
                new ElastickvCacheManager(closing, CacheSettings.defaults().withTransactionAwareness())) {
            transact(status -> {
                other.getCache(cache.getName()).put("a", "new");
                cache.evict("b");
                closing.close();
            });
        }
        assertThat(get("b")).isNull();
    }

    @Test
    void aValueThatTheStoreRejectsAfterTheCommitLeavesNoOldValue() {
        transact(status -> cache.put("a", new byte[Limits.MAX_VALUE_BYTES]));
        assertThat(get("a")).isNull();
    }

    @Test
    void aRejectedValueFailsTheTransactionBeforeItsCommit() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> transact(status -> {
                    cache.evict("b");
                    cache.put("a", null);
                }));
        assertThat(get("b")).isEqualTo("old");
    }

    @Test
    void anImmediateEvictionAlsoRemovesAnEarlierPutOfTheTransaction() {
        transact(status -> {
            cache.put("a", "outdated");
            cache.evictIfPresent("a");
        });
        assertThat(get("a")).isNull();
    }

    @Test
    void aPutThatPrecedesAnInnerTransactionIsNotKept() {
        transact(status -> {
            cache.put("a", "outdated");
            transact(inner -> cache.evict("a")); // The new manager suspends the outer transaction's callbacks.
        });
        assertThat(get("a")).isNull();
    }

    @Test
    void aChangeFromACallbackAfterTheCommitTakesEffect() {
        transact(status -> TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
            @Override
            public void afterCommit() {
                cache.put("a", "new");
            }
        }));
        assertThat(get("a")).isEqualTo("new");
    }

    @Test
    void anUnknownOutcomeLeavesNeitherValue() {
        losesConnection = true;
        assertThatIllegalStateException()
                .isThrownBy(() -> transact(status -> {
                    cache.put("a", "new");
                    cache.evict("b");
                }));
        assertThat(new String[] {get("a"), get("b")}).containsOnlyNulls();
    }

    private String get(String key) {
        return cache.get(key, String.class);
    }

    private void transact(Consumer<TransactionStatus> body) {
        new TransactionTemplate(new Database()).executeWithoutResult(body);
    }

    @SuppressWarnings("serial") // The manager is never serialized.
    private final class Database extends AbstractPlatformTransactionManager implements SavepointManager {
        @Override
        protected Object doGetTransaction() {
            return this;
        }

        @Override
        protected void doBegin(Object transaction, TransactionDefinition definition) {}

        @Override
        protected void doCommit(DefaultTransactionStatus status) {
            doRollback(status);
        }

        @Override
        protected void doRollback(DefaultTransactionStatus status) {
            if (losesConnection) {
                throw new IllegalStateException("The connection is lost.");
            }
        }

        @Override
        public Object createSavepoint() {
            return new Object();
        }

        @Override
        public void rollbackToSavepoint(Object savepoint) {}

        @Override
        public void releaseSavepoint(Object savepoint) {}
    }
}
