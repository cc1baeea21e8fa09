package io.elastickv.embedded.internal.routing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.Coordination;
import io.elastickv.api.DistributedSemaphore;
import io.elastickv.api.Grant;
import io.elastickv.api.KeySlot;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.command.CoordinationCommand;
import io.elastickv.embedded.internal.command.field.Ticket;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.lock.LockAdmin;
import io.elastickv.embedded.internal.lock.NodeCoordination;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests a node's locks while cluster version 2 is active, and across the activation of version 3. */
@Timeout(60)
final class LockUpgradeTest {
    private StoreFixture node;
    private DistributedSemaphore mutex;

    @BeforeEach
    void start(@TempDir Path directory) {
        node = new StoreFixture(directory).open();
        mutex = coordination(node.store).mutex("job");
    }

    @AfterEach
    void stop() {
        node.close();
    }

    private static Coordination coordination(Store store) {
        return new NodeCoordination("n1", store, ForkJoinPool.commonPool(), key -> {
                    throw new AssertionError("no latch is used");
                })
                .view();
    }

    @Test
    void waitersKeepTheirOrderAcrossTheActivation() throws Exception {
        Grant first = mutex.acquire();
        CompletableFuture<Grant> second = mutex.acquireAsync();
        assertThat(mutex.tryAcquire(Duration.ZERO)).isEmpty();
        node.router.activated(ClusterVersion.THIRD);
        CompletableFuture<Grant> third = mutex.acquireAsync();
        await().until(() -> LockAdmin.list(node.store).get().get(0).waiters() == 2);

        first.close();
        assertThat(second.get().fence().token()).isGreaterThan(first.fence().token());
        assertThat(third).isNotDone();
        second.get().close();
        assertThat(third.get().fence().token())
                .isGreaterThan(second.get().fence().token());
    }

    @Test
    void aNodeThatHasMissedTheActivationQueuesBehindASessionTicket() throws Exception {
        byte[] name = "job".getBytes(StandardCharsets.UTF_8);
        int slot = KeySlot.of(name);
        Ticket other = new Ticket(1, Integer.MAX_VALUE, Integer.MAX_VALUE, 60_000, "n2");
        node.store
                .write(new CoordinationCommand.Acquire(slot, 7, other, name, true, new byte[0]))
                .get();

        CompletableFuture<Grant> waiting = mutex.acquireAsync();
        assertThat(mutex.tryAcquire(Duration.ZERO)).isEmpty();
        assertThat(waiting).isNotDone();
        node.store.write(new CoordinationCommand.Release(slot, 7, 1)).get();
        assertThat(waiting.get().isHeld()).isTrue();
    }

    @Test
    void aLockFromBeforeTheActivationCanBeForcedOpen() throws Exception {
        node.store.blocking().size(); // Waits until both shards have a leader.
        node.store.blocking().put(Bytes.utf8("job"), Bytes.utf8("opens the client session"));
        node.clock.freeze(); // The short lease makes the holder notice the release soon, but must not expire.
        Grant old = coordination(node.store)
                .withLease(Duration.ofSeconds(2))
                .mutex("job")
                .acquire();
        node.router.activated(ClusterVersion.THIRD);

        assertThat(LockAdmin.forceRelease(node.store, "job").get()).isOne();
        assertThat(mutex.tryAcquire(Duration.ZERO)).isPresent();
        old.ended().get();
    }

    @Test
    void anEphemeralEntryIsRefusedUntilTheActivation() {
        Coordination impatient = coordination(node.store.withTimeout(Duration.ofMillis(200)));
        assertThatThrownBy(() -> impatient.putEphemeral(Bytes.utf8("k"), Bytes.utf8("v")))
                .isInstanceOf(UnavailableException.class)
                .hasMessageContaining("upgrade every node");
    }
}
