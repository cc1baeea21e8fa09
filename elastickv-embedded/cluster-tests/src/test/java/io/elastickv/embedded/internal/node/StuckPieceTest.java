package io.elastickv.embedded.internal.node;

import static io.elastickv.embedded.internal.node.SplitCluster.nodes;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.KeySlot;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.command.OwnershipCommand;
import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.common.Answer.State;
import io.elastickv.embedded.internal.raft.contract.ProposalCallback;
import io.elastickv.embedded.internal.replicas.control.OwnershipProtocol.Absorb;
import io.elastickv.embedded.internal.replicas.replica.ShardHost;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests merges in which the handed-over slots hold more data than fits into one log entry. */
class StuckPieceTest {

    private static final int FIRST = 8192;
    private static final int LAST = 12000;
    private static final Bytes LARGE = Bytes.copyOf(new byte[15 << 20]);
    private static final Bytes SMALL = Bytes.utf8("small");

    private final LocalCluster cluster = LocalCluster.builder()
            .nodes(1)
            .shards(2)
            .requestTimeout(Duration.ofSeconds(60))
            .startAndAwaitReady();

    @AfterEach
    void close() {
        cluster.close();
    }

    private static List<Bytes> keys(int count, int first, int last) {
        List<Bytes> keys = new ArrayList<>();
        for (int i = 0; keys.size() < count; i++) {
            Bytes key = Bytes.utf8("big" + i);
            int slot = KeySlot.of(key);
            if (slot >= first && slot <= last) {
                keys.add(key);
            }
        }
        return keys;
    }

    private void put(Bytes key, Bytes value) {
        cluster.node(0).store().put(key, value);
    }

    /**
     * Makes shard 1 hand over its slots without the size check that a merge normally performs first.
     *
     * <p>Skipping the size check simulates a case that can occur in production. The check measures only applied data,
     * so large writes that are still waiting in the log can make the slots exceed the size limit after the check has
     * passed.
     */
    private void give() {
        ShardHost right = nodes(cluster).get(0).hosts().get(1);
        byte[] give = CommandCodec.encode(Envelope.of(new OwnershipCommand.GiveSlots(1, 2, FIRST, LAST, 0)));
        CompletableFuture<Object> given = new CompletableFuture<>();
        right.loop()
                .execute(() -> right.endpoint().write(give, new ProposalCallback() {
                    @Override
                    public void applied(Object result) {
                        given.complete(result);
                    }

                    @Override
                    public void notProposed(Refusal reason, @Nullable String leaderHint) {
                        given.complete(reason);
                    }

                    @Override
                    public void unknown() {
                        given.complete("unknown");
                    }
                }));
        assertThat(given.join()).isEqualTo(new CommandResult.Done());
    }

    private void awaitTakenIn() {
        EmbeddedNode node = nodes(cluster).get(0);
        Awaitility.await().atMost(Duration.ofSeconds(60)).untilAsserted(() -> {
            Answer last = node.control()
                    .absorb(
                            node.name(),
                            new Absorb(1, 0, 2, FIRST, LAST, node.name()),
                            System.nanoTime() + 10_000_000_000L);
            assertThat(last).as("it answers in time").isNotNull();
            assertThat(last.state()).as(last.text()).isEqualTo(State.DONE);
        });
    }

    private void assertHas(Bytes key, Bytes value) {
        assertThat(cluster.node(0).store().get(key).orElseThrow().value()).isEqualTo(value);
    }

    @Test
    void theyAreTakenInPartByPart() {
        List<Bytes> keys = keys(4, FIRST, LAST);
        keys.forEach(key -> put(key, LARGE));
        give();
        awaitTakenIn();
        keys.forEach(key -> assertHas(key, LARGE));
        cluster.crash(0);
        cluster.restart(0);
        cluster.awaitReady();
        keys.forEach(key -> assertHas(key, LARGE));
    }

    /**
     * The slots must move even if the shard holds large command results for possible retries. The test creates such
     * results by calling {@code getAndPut} on keys with large values.
     */
    @Test
    void theyAreTakenInWhateverIsRememberedForRetries() {
        Bytes key = keys(1, FIRST, LAST).get(0);
        put(key, SMALL);
        List<Bytes> others = keys(3, LAST + 1, KeySlot.COUNT - 1);
        others.forEach(other -> put(other, LARGE));
        try (ElastickvNode client = cluster.startClient("job")) {
            others.forEach(other -> client.store().getAndPut(other, SMALL));
            give();
            awaitTakenIn();
            assertHas(key, SMALL);
        }
    }
}
