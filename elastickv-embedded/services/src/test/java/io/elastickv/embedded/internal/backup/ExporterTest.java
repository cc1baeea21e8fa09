package io.elastickv.embedded.internal.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.api.Bytes;
import io.elastickv.api.SlotRange;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.backup.BackupProtocol.Fetched;
import io.elastickv.embedded.internal.backup.BackupProtocol.Request;
import io.elastickv.embedded.internal.backup.BackupProtocol.Standing;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.files.NodeFiles;
import io.elastickv.embedded.internal.routing.ShardRoute;
import io.elastickv.embedded.internal.transport.RpcCallback;
import io.elastickv.embedded.internal.transport.RpcFailure;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests when a part of an export is considered lost, using simulated leaders and virtual time. */
@Timeout(60)
class ExporterTest {

    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

    @TempDir
    private Path directory;

    private final List<ShardRoute> shards = new ArrayList<>();
    private final long startNanos = System.nanoTime();
    private long aheadNanos;
    private long fetchNanos;
    private long silentSinceNanos;
    private final List<Long> silences = new ArrayList<>();
    private boolean successor = true;

    private ExporterTest() {
        for (int i = 0; i < 2; i++) {
            ShardRoute route = new ShardRoute(i, 1, slots(i), List.of("n0", "n1", "n2"));
            route.learn(1, "n" + i);
            shards.add(route);
        }
    }

    private static List<SlotRange> slots(int shard) {
        return List.of(shard == 0 ? new SlotRange(0, 8191) : new SlotRange(8192, 16383));
    }

    private long now() {
        return startNanos + aheadNanos;
    }

    /**
     * Simulates the shard leaders during a backup export. Node n1 agrees to export its shard, and then stops
     * responding. Node n0 is slow to deliver each block of data.
     */
    private void call(String node, int method, byte[] payload, long timeoutNanos, RpcCallback callback) {
        Request request = BackupProtocol.request(ByteBuffer.wrap(payload));
        boolean keepsAlive = method == RpcMethods.BACKUP_FETCH && request.argument() == BackupProtocol.NO_BLOCK;
        if (method == RpcMethods.BACKUP_END || keepsAlive) {
            callback.success(ByteBuffer.allocate(0));
        } else if (method != RpcMethods.BACKUP_FETCH) {
            callback.success(ByteBuffer.wrap(BackupProtocol.encode(new Standing(1, 10, 1000, slots(request.shard())))));
        } else if (node.equals("n1")) {
            if (silentSinceNanos == 0) {
                silentSinceNanos = now();
            }
            callback.failure(RpcFailure.NO_ANSWER);
        } else {
            aheadNanos += fetchNanos;
            callback.success(ByteBuffer.wrap(BackupProtocol.encode(new Fetched(true, 0, 0, List.of()))[0]));
        }
    }

    /** Returns the known shards. A shard whose leader did not respond has a different leader at the next lookup. */
    private List<ShardRoute> present() {
        if (silentSinceNanos != 0) {
            silences.add(now() - silentSinceNanos);
            silentSinceNanos = 0;
            if (successor) {
                shards.get(1).learn(2, "n2");
            }
        }
        return List.copyOf(shards);
    }

    private void export() {
        Environment clock = new Environment() {
            @Override
            public long nanoTime() {
                return now();
            }
        };
        LeaderCalls calls =
                new LeaderCalls(clock, this::call, millis -> aheadNanos += TimeUnit.MILLISECONDS.toNanos(millis));
        new Exporter(calls, NodeFiles.system(), () -> 0, progress -> {})
                .export(
                        directory.resolve("all"),
                        Bytes.empty(),
                        "0123456789abcdef0123456789abcdef",
                        this::present,
                        now() + 300 * SECOND);
    }

    @Test
    void aShortExportBeginsAnewAsSoonAsANodeIsGone() {
        export();
        assertThat(silences)
                .singleElement()
                .satisfies(silence -> assertThat(silence).isBetween(2 * SECOND, 3 * SECOND));
    }

    @Test
    void aNodeIsWaitedForAsLongAsItTookToGetThere() {
        fetchNanos = 7 * SECOND;
        export();
        assertThat(silences)
                .singleElement()
                .satisfies(silence -> assertThat(silence).isBetween(7 * SECOND, 8 * SECOND));
    }

    @Test
    void aLongExportIsNotGivenUpForAShortSilence() {
        fetchNanos = 100 * SECOND;
        export();
        assertThat(silences)
                .singleElement()
                .satisfies(silence -> assertThat(silence).isBetween(15 * SECOND, 16 * SECOND));
    }

    @Test
    void aNodeThatStaysAwayFailsTheExportInTheEnd() {
        successor = false;
        assertThatThrownBy(this::export)
                .isInstanceOf(UnavailableException.class)
                .hasMessageContaining("shard 1: node n1 does not answer");
    }
}
