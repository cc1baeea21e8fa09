package io.elastickv.embedded;

import static org.awaitility.Awaitility.await;

import io.elastickv.api.Automation;
import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.UnavailableException;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;

/** Provides a cluster of three members and one node without storage, shared by the tests of one class. */
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
public abstract class ServicesFixture {
    public static final Duration PATIENCE = Duration.ofSeconds(30);

    public LocalCluster cluster;
    public ElastickvNode node;
    public ElastickvNode client;

    @BeforeAll
    void startCluster() {
        cluster = LocalCluster.builder()
                .drivesPlacement()
                .storage(StorageEngine.OFF_HEAP)
                .requestTimeout(Duration.ofSeconds(20))
                .startAndAwaitReady();
        node = cluster.node(0);
        client = cluster.startClient("client");
        if (cluster.isElastic()) {
            node.admin().setAutomation(Automation.REPAIRS, PATIENCE);
        }
        cluster.running().forEach(ServicesFixture::awaitThirdVersion);
        awaitThirdVersion(client);
    }

    /** A range query succeeds only once its node knows that the third cluster version is active. */
    public static void awaitThirdVersion(ElastickvNode through) {
        await().atMost(PATIENCE)
                .pollDelay(Duration.ZERO)
                .ignoreException(UnavailableException.class)
                .until(() -> through.store().partition(b("{empty}")).count() == 0);
    }

    @AfterAll
    void closeCluster() {
        cluster.close();
    }

    public static Bytes b(String text) {
        return Bytes.utf8(text);
    }

    public static DistributedMap<String, Long> numbers(ElastickvNode through, String name) {
        return through.map(name, Codecs.utf8(), Codecs.int64());
    }

    /** Splits the key's shard at the key's slot, and merges the two shards again. */
    public void splitAndMergeAt(Bytes key) {
        cluster.splitAt(key).run();
    }

    /** Runs the action {@code times} times on each node. The nodes run concurrently. */
    public void onAllNodes(int times, Consumer<ElastickvNode> action) {
        Stream.concat(cluster.running().stream(), Stream.of(client))
                .map(through -> inThread(() -> {
                    IntStream.range(0, times).forEach(i -> action.accept(through));
                    return true;
                }))
                .toList()
                .forEach(CompletableFuture::join);
    }

    public static <T> CompletableFuture<T> inThread(Callable<T> call) {
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return call.call();
                    } catch (Exception e) {
                        throw new CompletionException(e);
                    }
                },
                task -> new Thread(task).start());
    }
}
