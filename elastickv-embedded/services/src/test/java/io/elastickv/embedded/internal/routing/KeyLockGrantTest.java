package io.elastickv.embedded.internal.routing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.client.KeyLockCalls;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.TransactionCommand;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.field.TransactionId;
import io.elastickv.embedded.internal.command.query.KeyLockQuery;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.routing.leader.ShardEndpoint;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests when a leader grants key locks. */
@Timeout(60)
final class KeyLockGrantTest {
    private static final Bytes KEY = Bytes.utf8("key");
    private static final int SLOT = KeySlot.of(KEY);

    private StoreFixture node;
    private Store store;
    private ShardEndpoint leader;

    @BeforeEach
    void start(@TempDir Path directory) {
        node = new StoreFixture(directory).open();
        node.router.activated(ClusterVersion.THIRD);
        store = node.store.direct();
        node.store.blocking().put(KEY, Bytes.utf8("0"));
        leader = node.router.endpoint(SLOT < 8192 ? 0 : 1);
        // If a transaction is idle for too long, the leader takes the transaction's locks away.
        node.clock.freeze();
    }

    @AfterEach
    void stop() {
        node.close();
    }

    private static TransactionId id(int age) {
        return new TransactionId(age, 0, SLOT, Long.MAX_VALUE);
    }

    private CompletableFuture<QueryResult.Locked> lock(int age) {
        return KeyLockCalls.send(
                store, new KeyLockQuery.Acquire(SLOT, id(age), List.of(), List.of(KEY.toByteArray()), true, 0));
    }

    private int waiting() {
        return CompletableFuture.supplyAsync(leader::waitingRequests, node.loop).join();
    }

    @Test
    void aCommitHandsItsLocksToTheNextWaiter() {
        assertThat(lock(1).join()).isEqualTo(new QueryResult.Locked(true, false));
        CompletableFuture<QueryResult.Locked> next = lock(2);
        await().until(() -> waiting() == 1);

        Command.AtomicBatch delete = new Command.AtomicBatch(
                List.of(), List.of(new Command.Delete(KEY.toByteArray(), Precondition.ALWAYS, false)));
        store.write(new TransactionCommand.CommitSlots(
                        id(1), List.of(), List.of(new TransactionCommand.Part(SLOT, delete))))
                .join();
        assertThat(waiting()).isZero();
        assertThat(next.join()).isEqualTo(new QueryResult.Locked(true, true));
    }

    @Test
    void aLockIsGrantedOnlyAfterEarlierWritesHaveBeenApplied() {
        // Start both requests on the event loop, so that the leader receives both before applying the write.
        CompletableFuture<Boolean> writeWasApplied = CompletableFuture.completedFuture(KEY.toByteArray())
                .thenComposeAsync(
                        key -> {
                            CompletableFuture<?> write = store.write(SLOT, new Command.Increment(key, 1), 0);
                            return lock(1).thenApply(granted -> write.isDone());
                        },
                        node.loop);
        assertThat(writeWasApplied.join()).isTrue();
    }
}
