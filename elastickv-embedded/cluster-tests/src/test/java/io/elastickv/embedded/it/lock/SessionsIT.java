package io.elastickv.embedded.it.lock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Batch;
import io.elastickv.api.BatchResult;
import io.elastickv.api.Bytes;
import io.elastickv.api.Change;
import io.elastickv.api.Condition;
import io.elastickv.api.Coordination;
import io.elastickv.api.DistributedSemaphore;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Election;
import io.elastickv.api.EphemeralEntry;
import io.elastickv.api.FenceLostException;
import io.elastickv.api.Grant;
import io.elastickv.api.ImportMode;
import io.elastickv.api.LockHolder;
import io.elastickv.api.LockInfo;
import io.elastickv.api.Watch;
import io.elastickv.api.WatchCursor;
import io.elastickv.embedded.ServicesFixture;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the features that build on lock sessions: holding many lock requests (tickets) at once, ephemeral entries,
 * observing elections, and the admin calls.
 */
@Tag("ci")
final class SessionsIT extends ServicesFixture {
    private static final Duration LONG_LEASE = Duration.ofHours(1);

    private List<LockInfo> locks(String prefix) {
        return node.admin().locks(PATIENCE).stream()
                .filter(lock -> lock.name().startsWith(prefix))
                .toList();
    }

    private void awaitWaiters(String name, int count) {
        await().atMost(PATIENCE).until(() -> locks(name).get(0).waiters() == count);
    }

    @Test
    void aCancelledOrInterruptedRequestLeavesTheQueue() throws Exception {
        DistributedSemaphore mutex = client.coordination().withLease(LONG_LEASE).mutex("cancelled");
        Grant holder = mutex.acquireAsync().get();
        CompletableFuture<Grant> cancelled = mutex.acquireAsync();
        CompletableFuture<Thread> blocked = new CompletableFuture<>();
        CompletableFuture<Grant> interrupted = inThread(() -> {
            blocked.complete(Thread.currentThread());
            return mutex.acquire();
        });
        awaitWaiters("cancelled", 2);
        CompletableFuture<Grant> last = mutex.acquireAsync();

        cancelled.cancel(false);
        blocked.get().interrupt();
        assertThatThrownBy(interrupted::get).hasCauseInstanceOf(InterruptedException.class);
        assertThat(mutex.tryAcquireAsync(1, Duration.ofMillis(20)).get()).isEmpty();
        holder.closeAsync().get();
        last.get().close();
        // After a lock request has timed out, the request waits only briefly for its entry in the wait queue to be
        // removed.
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(locks("cancelled")).isEmpty());
    }

    @Test
    void hundredsOfLocksAndWaitersSurviveASplitAndEndWithTheirNode() throws Exception {
        holdAndAwaitAcrossASplit(600);
    }

    @Test
    @Tag("extended")
    @Tag("alone")
    void tenThousandLocksAndWaitersSurviveASplitAndEndWithTheirNode() throws Exception {
        holdAndAwaitAcrossASplit(10_000);
    }

    private void holdAndAwaitAcrossASplit(int count) throws Exception {
        ElastickvNode busy = cluster.startClient("busy" + count);
        Coordination coordination = busy.coordination();
        List<Grant> held =
                IntStream.range(0, count)
                        .mapToObj(i -> coordination.mutex("many/" + i).acquireAsync())
                        .toList()
                        .stream()
                        .map(CompletableFuture::join)
                        .toList();
        Grant writer = node.coordination().semaphore("crowd", count).acquire(count);
        List<CompletableFuture<Grant>> waiting = IntStream.range(0, count)
                .mapToObj(i -> coordination.semaphore("crowd", count).acquireAsync())
                .toList();
        awaitWaiters("crowd", count);

        Runnable merge = cluster.splitAt(b("crowd"));
        writer.close();
        assertThat(waiting.stream().map(grant -> grant.join().fence())).doesNotHaveDuplicates();
        merge.run();
        assertThat(locks("many/")).hasSize(count);
        assertThat(held).allMatch(Grant::isHeld);

        busy.close();
        assertThat(held).noneMatch(Grant::isHeld);
        await().atMost(PATIENCE)
                .until(() -> locks("many/").isEmpty() && locks("crowd").isEmpty());
    }

    @Test
    void aForcedLockGoesToTheNextWaiterAndItsFormerFenceIsReportedAsLost() throws Exception {
        Grant stuck = client.coordination().withLease(LONG_LEASE).mutex("stuck").acquire();
        CompletableFuture<Grant> next = node.coordination().mutex("stuck").acquireAsync();
        awaitWaiters("stuck", 1);
        assertThat(locks("stuck").get(0).holders())
                .containsExactly(new LockHolder("client", stuck.fence(), Integer.MAX_VALUE, b("")));
        assertThat(writeIfPresent(stuck).fenceLost())
                .as("another requirement failed")
                .isFalse();

        assertThat(node.admin().forceRelease("stuck", PATIENCE)).isOne();
        assertThat(stuck.ended()).succeedsWithin(PATIENCE);
        assertThat(writeIfPresent(stuck).fenceLost()).isTrue();
        assertThatThrownBy(() -> client.store().transact(tx -> {
                    tx.require(stuck.fence());
                    tx.put(b("absent"), b("late"));
                    return null;
                }))
                .isInstanceOfSatisfying(
                        FenceLostException.class, e -> assertThat(e.fence()).isEqualTo(stuck.fence()));
        next.get().close();
        assertThat(node.admin().forceRelease("stuck", PATIENCE)).isZero();
    }

    private BatchResult writeIfPresent(Grant grant) {
        return client.store()
                .execute(Batch.builder()
                        .require(grant.fence())
                        .require(b("absent"), Condition.present())
                        .put(b("absent"), b("v"))
                        .build());
    }

    @Test
    void anObserverSeesEachLeaderWithItsValue() throws Exception {
        BlockingQueue<Optional<Bytes>> values = new LinkedBlockingQueue<>();
        try (Watch.Registration ignored =
                client.coordination().observe("master", leader -> values.add(leader.map(LockHolder::value)))) {
            assertThat(values.take()).isEmpty();
            Election first = node.coordination().elect("master", b("host-a"), fence -> {});
            assertThat(values.take()).contains(b("host-a"));
            Election second = cluster.node(1).coordination().elect("master", b("host-b"), fence -> {});
            awaitWaiters("master", 1);
            first.closeAsync().get();
            assertThat(values.take()).contains(b("host-b"));
            assertThat(client.coordination().leader("master").map(LockHolder::node))
                    .contains(cluster.node(1).name());
            second.close();
            assertThat(values.take()).isEmpty();
        }
    }

    @Test
    void theEphemeralValuesOfANodeThatIsCutOffDisappearUnlessTheyWereReplaced() throws Exception {
        Coordination dying = cluster.node(2).coordination().withLease(Duration.ofSeconds(2));
        Watch<Bytes, Bytes> watch = client.watch(b("{w}gone"));
        // Take the watch cursor before the write. If the machine stalls, the short lease could end and remove the entry
        // before a later cursor is taken.
        WatchCursor start = watch.now();
        EphemeralEntry entry = dying.putEphemeral(b("{w}gone"), b("v"));
        dying.putEphemeralAsync(b("{w}kept"), b("v")).get();
        BlockingQueue<Change.Kind> changes = new LinkedBlockingQueue<>();
        try (Watch.Registration ignored = watch.from(start).listen(change -> changes.add(change.kind()))) {
            node.store().put(b("{w}kept"), b("v"));
            cluster.isolate(2);
            assertThat(changes.take()).isEqualTo(Change.Kind.PUT);
            assertThat(changes.take()).isEqualTo(Change.Kind.DELETE);
            assertThat(entry.ended()).succeedsWithin(PATIENCE);
            assertThat(node.store().get(b("{w}kept"))).isPresent();
        } finally {
            cluster.heal();
            cluster.awaitReady();
        }
    }

    @Test
    void aRestoreLeavesEphemeralValuesOutButKeepsTheSameBytesFromAPlainWrite(@TempDir Path directory) {
        Path backup = directory.resolve("backup");
        try (EphemeralEntry ignored = client.coordination().putEphemeral(b("ephemeral"), b("v"))) {
            client.coordination().withLease(LONG_LEASE).putEphemeral(b("lasting"), b("v"));
            node.store().put(b("lasting"), b("v"));
            node.backups().exportTo(backup, PATIENCE);
        }
        assertThat(node.store().get(b("ephemeral"))).isEmpty();
        node.store().clear();

        node.backups().importFrom(backup, ImportMode.INTO_EMPTY, PATIENCE);
        assertThat(node.store().get(b("lasting"))).isPresent();
        assertThat(node.store().get(b("ephemeral"))).isEmpty();
    }
}
