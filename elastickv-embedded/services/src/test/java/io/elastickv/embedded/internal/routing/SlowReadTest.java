package io.elastickv.embedded.internal.routing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.command.query.RangeQuery;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.raft.contract.ProposalCallback;
import io.elastickv.embedded.internal.routing.leader.ShardEndpoint;
import io.elastickv.embedded.internal.servicestate.KeyRanges;
import io.elastickv.embedded.internal.transport.RpcFailure;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests long queries that outlast an attempt. */
@Timeout(60)
final class SlowReadTest {
    private final Queue<Runnable> held = new ConcurrentLinkedQueue<>();
    private final AtomicLong elapsedNanos = new AtomicLong();
    private final AtomicInteger remoteAttempts = new AtomicInteger();
    private StoreFixture node;
    private CompletableFuture<QueryResult.Count> count;

    @BeforeEach
    void start(@TempDir Path directory) {
        node = new StoreFixture(directory).open();
        node.router.activated(ClusterVersion.THIRD);
        node.store.blocking().size();
        node.readers = held::add;
        node.others = (peer, method, payload, timeoutNanos, callback) -> {
            remoteAttempts.incrementAndGet();
            callback.failure(RpcFailure.NOT_SENT);
        };
        node.clock.follow(elapsedNanos::get);
        count = node.store.readRange(
                new RangeQuery.Count(0, KeyRanges.bounds(KeyInterval.withPrefix(new byte[1]))),
                QueryResult.Count.class);
        await().until(() -> held.size() == 1);
    }

    @AfterEach
    void stop() {
        node.close();
    }

    @Test
    void aRetryWaitsForTheQueryThatIsStillRunning() {
        // Local and remote attempts alternate.
        await().pollInterval(Duration.ofMillis(20)).until(() -> {
            elapsedNanos.addAndGet(Duration.ofMillis(250).toNanos());
            CompletableFuture.runAsync(() -> {}, node.loop).join();
            return remoteAttempts.get() >= 2;
        });
        assertThat(held).hasSize(1);
        held.remove().run();
        assertThat(count.join().count()).isZero();
    }

    @Test
    void aQueryIsDroppedOnceItsCallerHasStoppedWaiting() {
        CompletableFuture<Boolean> answered = new CompletableFuture<>();
        AtomicBoolean awaited = new AtomicBoolean(true);
        held.clear();
        node.router.endpoint(0).queryLocally(new Query.SlotKeys(0, 1), new ShardEndpoint.QueryReply() {
            @Override
            public BooleanSupplier beginSlowRead() {
                return awaited::get;
            }

            @Override
            public void answered(QueryResult result) {
                answered.complete(true);
            }

            @Override
            public void refused(ProposalCallback.Refusal reason, String leaderHint) {
                answered.complete(false);
            }
        });
        awaited.set(false);
        held.remove().run();
        assertThat(answered).isCompletedWithValue(false);
    }
}
