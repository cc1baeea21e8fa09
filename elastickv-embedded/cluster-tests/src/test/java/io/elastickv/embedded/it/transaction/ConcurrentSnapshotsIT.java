package io.elastickv.embedded.it.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.ServicesFixture;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CyclicBarrier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ConcurrentSnapshotsIT extends ServicesFixture {
    private static final int CALLERS = 24;

    @Test
    void snapshotsScansAndBackupsThatStartTogetherAllSucceedBesideAWriter(@TempDir Path directory) {
        numbers(node, "m").put("k", 0L);
        CyclicBarrier start = new CyclicBarrier(CALLERS);
        List<CompletableFuture<Long>> calls = IntStream.range(0, CALLERS)
                .mapToObj(i -> inThread(() -> {
                    ElastickvNode through = i % 4 == 3 ? client : cluster.node(i % 4);
                    start.await();
                    if (i < 3) {
                        return through.backups()
                                .exportTo(directory.resolve("backup" + i), PATIENCE)
                                .entries();
                    } else if (i < 6) {
                        List<Bytes> keys = new ArrayList<>();
                        through.backups().scan(Bytes.empty(), PATIENCE, (key, value) -> keys.add(key));
                        return (long) keys.size();
                    }
                    return (long) numbers(through, "m").snapshot().size();
                }))
                .toList();
        for (long value = 1; !calls.stream().allMatch(CompletableFuture::isDone); value++) {
            numbers(node, "m").put("k", value);
        }

        assertThat(calls).map(CompletableFuture::join).containsOnly(1L);
    }
}
