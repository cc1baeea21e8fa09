package io.elastickv.embedded.internal.routing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.StorageEngine;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.node.NodeInspection;
import io.elastickv.embedded.internal.raft.contract.ProposalCallback;
import io.elastickv.embedded.internal.replicas.replica.LocalShard;
import io.elastickv.embedded.internal.routing.leader.ShardEndpoint;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the threads on which a node with the disk storage runs long queries. */
@Timeout(120)
final class LongQueriesTest {
    private static final int THREADS = 16;
    private static final Duration PATIENCE = Duration.ofSeconds(20);

    private final AtomicInteger running = new AtomicInteger();
    private final CompletableFuture<Boolean> released = new CompletableFuture<>();

    /** Occupies the thread of a query, as a slow disk would. */
    private final class HeldReply implements ShardEndpoint.QueryReply {
        @Override
        public void answered(QueryResult result) {
            running.incrementAndGet();
            released.join();
        }

        @Override
        public void refused(ProposalCallback.Refusal reason, String leaderHint) {}
    }

    @Test
    void sixteenLongQueriesRunAtOnceAndDoNotDelayShortReads(@TempDir Path directory) {
        try (LocalCluster cluster = LocalCluster.builder()
                .nodes(1)
                .shards(1)
                .directory(directory)
                .customize((i, builder) -> builder.storage(StorageEngine.DISK))
                .startAndAwaitReady()) {
            cluster.store(0).put(Bytes.utf8("key"), Bytes.utf8("value"));
            LocalShard shard = NodeInspection.shards(cluster.node(0)).get(0);
            try {
                for (int i = 0; i < THREADS; i++) {
                    shard.endpoint().queryLocally(new Query.SlotKeys(i, 1), new HeldReply());
                }

                await().atMost(PATIENCE).untilAsserted(() -> assertThat(running).hasValue(THREADS));
                Executor shortReads = shard.stateMachine().store().disk().readers();
                assertThat(CompletableFuture.runAsync(() -> {}, shortReads)).succeedsWithin(PATIENCE);
            } finally {
                released.complete(true);
            }
        }
    }
}
