package io.elastickv.embedded.internal.replicas.replica;

import static io.elastickv.embedded.internal.node.SplitCluster.nodes;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.shard.session.SessionLimits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.function.Function;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests that a shard forgets the client sessions that are no longer in use. */
class SessionKeeperTest {

    private final LocalCluster cluster =
            LocalCluster.builder().nodes(1).shards(1).startAndAwaitReady();

    @AfterEach
    void close() {
        cluster.close();
    }

    private <T> T onLoop(Function<ShardHost, T> look) {
        ShardHost host = nodes(cluster).get(0).hosts().get(0);
        FutureTask<T> task = new FutureTask<>(() -> look.apply(host));
        host.loop().execute(task);
        try {
            return task.get();
        } catch (InterruptedException | ExecutionException e) {
            throw new AssertionError(e);
        }
    }

    private void awaitLimits() {
        Awaitility.await()
                .atMost(Duration.ofSeconds(20))
                .until(() -> onLoop(
                        host -> !host.stateMachine().wantsLimits(SessionLimits.DEFAULTS, System.currentTimeMillis())));
    }

    private long lastIndex() {
        return onLoop(host -> host.group().status().lastIndex());
    }

    private long rememberedBytes() {
        return onLoop(host -> host.stateMachine().rememberedBytes());
    }

    private void put() {
        cluster.node(0).store().put(Bytes.utf8("a"), Bytes.utf8("b"));
    }

    @Test
    void aClusterOfThisVersionBoundsWhatItRemembers() {
        awaitLimits();
    }

    @Test
    void idleSessionsExpireOnceAllMembersSupportTheCommand() {
        put();
        awaitLimits();
        ClusterVersion version = new ClusterVersion();
        SessionKeeper keeper = new SessionKeeper(
                SessionLimits.DEFAULTS,
                nodes(cluster).get(0).hosts().values(),
                version,
                group -> group.clockMillis() + 2 * SessionLimits.DEFAULTS.idleMillis());
        long before = lastIndex();
        keeper.poll();
        put(); // An entry from the keeper would be in the log before this write.
        assertThat(lastIndex()).isEqualTo(before + 1);
        version.raise(ClusterVersion.SECOND);
        keeper.poll();
        put();
        assertThat(lastIndex()).isEqualTo(before + 3);
    }

    /** A client fetches large previous values, which its session retains, and then closes. */
    @Test
    void aNodeThatClosesIsForgotten() {
        int bytes = 1 << 20;
        List<Bytes> keys = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            keys.add(Bytes.utf8("k" + i));
            cluster.node(0).store().put(keys.get(i), Bytes.copyOf(new byte[bytes]));
        }
        ElastickvNode client = cluster.startClient("job");
        List<CompletableFuture<?>> swaps = new ArrayList<>();
        keys.forEach(key -> swaps.add(client.store().async().getAndPut(key, Bytes.utf8("new"))));
        swaps.forEach(CompletableFuture::join);
        assertThat(rememberedBytes()).isGreaterThan(bytes);
        client.close();
        // On a busy machine, close() may return before the session has been removed.
        Awaitility.await().atMost(Duration.ofSeconds(20)).until(() -> rememberedBytes() < 10_000);
    }
}
