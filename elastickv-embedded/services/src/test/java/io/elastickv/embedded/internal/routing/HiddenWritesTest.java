package io.elastickv.embedded.internal.routing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.api.Batch;
import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.Transaction;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.hidden.StoreInternals;
import io.elastickv.embedded.internal.raft.contract.ProposalCallback;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import io.elastickv.embedded.internal.shared.NodeInternals;
import io.elastickv.embedded.internal.transaction.CallExecutor;
import io.elastickv.embedded.internal.transaction.commit.Coordinators;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests which writes of hidden keys a node accepts, and which entries function calls add to the log. */
final class HiddenWritesTest {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final Bytes KEY = Bytes.utf8("key");
    private static final Bytes LONGER = Bytes.utf8("longer");
    private static final int SLOT = KeySlot.of(KEY);
    private static final Bytes HIDDEN = HiddenKeys.of(HiddenKeys.database(1), SLOT, new byte[] {1});

    private StoreFixture node;
    private KeyValueStore store;

    @BeforeEach
    void open(@TempDir Path directory) {
        node = new StoreFixture(directory).open();
        store = node.store.blocking();
    }

    @AfterEach
    void close() {
        node.close();
    }

    @Test
    void hiddenKeysAreWrittenOnlyOnceTheThirdClusterVersionIsActive() {
        List<CompletableFuture<?>> writes = List.of(
                store.async().put(HIDDEN, KEY),
                store.async().execute(Batch.builder().put(HIDDEN, KEY).build()));
        // Writes to one slot are applied in order, so the hidden key would exist by now if it had been sent.
        store.put(KEY, KEY);
        assertThat(store.get(HIDDEN)).isEmpty();
        assertThat(writes).noneMatch(CompletableFuture::isDone);

        node.router.activated(ClusterVersion.THIRD);
        writes.forEach(write -> assertThat(write).succeedsWithin(PATIENCE));
        assertThat(store.get(HIDDEN).map(VersionedValue::value)).contains(KEY);
    }

    @Test
    void aNodeThatDoesNotKnowOfTheThirdClusterVersionClearsOnlyTheVisibleKeys() {
        store.put(KEY, KEY);
        Command put = new Command.PutAll(List.of(HIDDEN.toByteArray()), List.of(new byte[1]));
        // Another node, which knows of the version, has written the hidden key.
        node.loop.execute(() -> Objects.requireNonNull(
                        node.router.endpoint(replica().shardId()))
                .write(CommandCodec.encode(Envelope.of(put)), new ProposalCallback() {
                    @Override
                    public void applied(Object result) {}

                    @Override
                    public void notProposed(Refusal reason, @Nullable String leaderHint) {}

                    @Override
                    public void unknown() {}
                }));
        Awaitility.await().atMost(PATIENCE).until(() -> store.get(HIDDEN).isPresent());
        IntStream.range(0, 600).forEach(i -> store.put(Bytes.utf8("key" + i), KEY));

        // Clearing calls no function, so the functions can be left out.
        new StoreInternals(node.store, null).clear(HiddenKeys.VISIBLE).join();
        assertThat(store.size()).isZero();
        new StoreInternals(node.store, null).clear(HiddenKeys.VISIBLE).join();
        assertThat(store.get(HIDDEN)).isPresent();
    }

    @Test
    void aFullNodeAcceptsDeletesAndTheTransactionsThatFreeMemory() {
        node.router.activated(ClusterVersion.THIRD);
        store.put(HIDDEN, KEY);
        node.router.fullNodes().set("n1", true);
        assertThatThrownBy(() -> store.put(HIDDEN, LONGER)).isInstanceOf(OverloadedException.class);
        assertThatThrownBy(() -> rewrite(false)).isInstanceOf(OverloadedException.class);

        rewrite(true);
        assertThat(store.get(HIDDEN).map(VersionedValue::value)).contains(LONGER);
        assertThat(store.delete(HIDDEN)).isTrue();
    }

    private void rewrite(boolean freesMemory) {
        store.transact(List.of(HIDDEN), transaction -> {
            if (freesMemory) {
                NodeInternals.allowOnFullNode(transaction);
            }
            transaction.put(HIDDEN, LONGER);
            return true;
        });
    }

    @Test
    void aFunctionCallThatOnlyReadsAddsNothingToTheLog() {
        node.router.activated(ClusterVersion.THIRD);
        store.put(HIDDEN, KEY);
        long applied = replica().appliedIndex();
        assertThat(call(transaction -> transaction.get(HIDDEN).orElseThrow())).isEqualTo(KEY);
        assertThat(replica().appliedIndex()).isEqualTo(applied);
    }

    @Test
    void aFunctionCallThatOnlyReadsRunsAgainIfItsReadsAreOutdated() {
        node.router.activated(ClusterVersion.THIRD);
        store.put(HIDDEN, KEY);
        AtomicBoolean first = new AtomicBoolean(true);
        Bytes result = call(transaction -> {
            Bytes value = transaction.get(HIDDEN).orElseThrow();
            if (first.getAndSet(false)) {
                store.async().put(HIDDEN, Bytes.empty()).join();
            }
            return value;
        });
        assertThat(result).isEqualTo(Bytes.empty());
    }

    private ShardStateMachine replica() {
        return Objects.requireNonNull(node.store.shards().localReplica(SLOT));
    }

    private Bytes call(Function<Transaction, Bytes> body) {
        return new CallExecutor(node.store, new Coordinators(node.clock::wallMillis))
                .callFunction(node.store, List.of(KEY), null, body, 0, true, task -> new Thread(task).start(), false)
                .join()
                .value();
    }
}
