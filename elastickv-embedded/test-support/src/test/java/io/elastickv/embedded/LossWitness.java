package io.elastickv.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Change;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Watch;
import io.elastickv.api.WatchCursor;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.LongStream;

/**
 * Records what an application knows about a write that the test is about to lose: the write's version, and the watch
 * cursor after the write.
 */
public record LossWitness(long version, WatchCursor cursor) {
    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final String KEY = "k";

    private static DistributedMap<String, Long> map(ElastickvNode node) {
        return ServicesFixture.numbers(node, "witness").withTimeout(PATIENCE);
    }

    /** Registers the watch, in the part of the log that survives. */
    public static void prepare(LocalCluster cluster) {
        cluster.running().forEach(node -> map(node).watch(KEY).now());
    }

    public static LossWitness write(ElastickvNode node) {
        return new LossWitness(map(node).put(KEY, -1L), map(node).watch(KEY).now());
    }

    /**
     * Checks that a watch is reset when it resumes from {@code cursor}, which was saved after the lost write.
     *
     * <p>A cursor that points past the end of the log would be easy to recognize as invalid. The method therefore first
     * writes until the new log is longer than the lost log was, so that the cursor points to an existing log index
     * again.
     */
    public void assertIsToldBy(ElastickvNode node) {
        assertThat(map(node).get(KEY)).as("the write was lost").isEmpty();
        List<Long> versions = LongStream.rangeClosed(0, version)
                .mapToObj(i -> map(node).put(KEY, i))
                .toList();
        List<Change<String, Long>> changes = new CopyOnWriteArrayList<>();
        try (Watch.Registration ignored = map(node).watch(KEY).from(cursor).listen(changes::add)) {
            await().atMost(PATIENCE).until(() -> changes.size() >= 3);
        }
        assertThat(changes)
                .extracting(Change::kind)
                .containsExactly(Change.Kind.RESET, Change.Kind.PUT, Change.Kind.SYNCED);
        assertThat(versions).allMatch(later -> later > version);
    }
}
