package io.elastickv.embedded.it.lock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Batch;
import io.elastickv.api.Bytes;
import io.elastickv.api.DistributedLatch;
import io.elastickv.api.DistributedSemaphore;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Election;
import io.elastickv.api.Fence;
import io.elastickv.api.FenceLostException;
import io.elastickv.api.FencedLock;
import io.elastickv.api.FencedReadWriteLock;
import io.elastickv.api.Grant;
import io.elastickv.api.ImportMode;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.FreePorts;
import io.elastickv.embedded.ServicesFixture;
import io.elastickv.embedded.StorageEngine;
import io.elastickv.embedded.TestSettings;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class CoordinationIT extends ServicesFixture {
    @Test
    void aLockIsReentrantExcludesOthersAndItsTokensGrow() {
        List<Long> tokens = new CopyOnWriteArrayList<>();
        AtomicInteger inside = new AtomicInteger();
        onAllNodes(25, through -> {
            FencedLock lock = through.coordination().lock("counter");
            lock.lock();
            try {
                assertThat(inside.incrementAndGet()).isOne();
                assertThat(through.coordination().lock("counter").tryLock()).isTrue();
                lock.unlock();
                assertThat(node.coordination().holder("counter")).contains(through.name());
                tokens.add(lock.fence().token());
                inside.decrementAndGet();
            } finally {
                lock.unlock();
            }
        });
        assertThat(tokens).hasSize(100).isSorted().doesNotHaveDuplicates();
        assertThatThrownBy(node.coordination().lock("counter")::unlock)
                .isInstanceOf(IllegalMonitorStateException.class);
    }

    @Test
    void aLockWithAMaximumHoldTimePassesOnAlthoughNoThreadUnlocks() {
        onAllNodes(3, through -> {
            FencedLock lock = through.coordination().lock("abandoned");
            assertThat(inThread(() -> lock.tryLock(PATIENCE, Duration.ofMillis(10)))
                            .join())
                    .isTrue();
        });
    }

    @Test
    void nobodyOvertakesWhoWaits() throws Exception {
        DistributedSemaphore permits = client.coordination().semaphore("pool", 3);
        Grant two = permits.acquire(2);
        permits.tryAcquire(Duration.ZERO).orElseThrow().close();
        assertThat(permits.tryAcquire(2, Duration.ofMillis(50))).isEmpty();
        // A call that gives up removes itself from the wait queue. If the shard is slow, the call may return before the
        // shard has confirmed the removal.
        permits.tryAcquire(PATIENCE).orElseThrow().close();
        CompletableFuture<Grant> three = inThread(() -> permits.acquire(3));
        await().until(() -> {
            Optional<Grant> one = permits.tryAcquire(Duration.ZERO);
            one.ifPresent(Grant::close);
            return one.isEmpty();
        });
        assertThatThrownBy(() -> node.coordination().semaphore("pool", 4).acquire())
                .hasMessageContaining("another number of permits");
        assertThat(three).isNotDone();
        two.close();
        three.get().close();
    }

    @Test
    void readersShareAndAWriterDoesNot() {
        FencedReadWriteLock here = node.coordination().readWriteLock("rw");
        FencedReadWriteLock there = client.coordination().readWriteLock("rw");
        assertThat(here.readLock().tryLock()).isTrue();
        Thread.currentThread().interrupt();
        assertThatThrownBy(here.readLock()::lockInterruptibly).isInstanceOf(InterruptedException.class);
        assertThat(there.writeLock().tryLock()).isFalse();
        assertThat(there.readLock().tryLock()).isTrue();
        assertThatThrownBy(here.writeLock()::lock).isInstanceOf(IllegalStateException.class);
    }

    @Test
    void aWriterMayGoOnAsAReader() {
        FencedReadWriteLock here = node.coordination().readWriteLock("down");
        FencedLock there = client.coordination().lock("down");
        assertThat(here.writeLock().tryLock()).isTrue();
        assertThat(here.readLock().tryLock()).isTrue();
        here.writeLock().unlock();
        assertThatThrownBy(here.writeLock()::unlock).isInstanceOf(IllegalMonitorStateException.class);
        assertThat(there.tryLock()).isFalse();
        here.readLock().unlock();
        assertThat(there.tryLock()).isTrue();
        there.unlock();
    }

    @Test
    void aHolderThatIsCutOffLosesItsLockAndTheStoreRefusesItsFence() throws Exception {
        Grant first = cluster.node(2)
                .coordination()
                .withLease(Duration.ofSeconds(5))
                .mutex("{job}")
                .acquire();
        node.store().clear();
        assertThat(node.store().size()).isZero();
        assertThat(node.store().keys()).isEmpty();
        assertThat(client.coordination().mutex("{job}").tryAcquire(Duration.ofMillis(5_500)))
                .as("it is renewed")
                .isEmpty();
        cluster.isolate(2);
        try (Grant second = node.coordination().mutex("{job}").acquire()) {
            assertThat(first.isHeld()).isFalse();
            assertThat(first.ended()).succeedsWithin(PATIENCE);
            cluster.heal();
            splitAndMergeAt(b("{job}"));
            for (Bytes key : List.of(b("{job}state"), b("elsewhere"))) {
                assertThat(client.store()
                                .execute(Batch.builder()
                                        .require(second.fence())
                                        .put(key, b("new"))
                                        .build())
                                .applied())
                        .isTrue();
                assertThat(client.store()
                                .execute(Batch.builder()
                                        .require(first.fence())
                                        .put(key, b("late"))
                                        .build())
                                .applied())
                        .isFalse();
                assertThatThrownBy(() -> client.store().transact(tx -> {
                            tx.require(first.fence());
                            tx.delete(key);
                            return null;
                        }))
                        .hasMessageContaining("not held any more");
                assertThat(node.store().get(key).orElseThrow().value()).isEqualTo(b("new"));
            }
        } finally {
            cluster.heal();
        }
    }

    @Test
    void aCandidateWhoseListenerKeepsThrowingPausesLongerEachTime() throws Exception {
        BlockingQueue<Long> electedNanos = new LinkedBlockingQueue<>();
        try (Election failing = node.coordination().elect("failing", fence -> {
            electedNanos.add(System.nanoTime());
            throw new IllegalStateException("expected by the test");
        })) {
            electedNanos.take();
            long second = electedNanos.take();
            // A slow machine can only lengthen the pause.
            assertThat(Duration.ofNanos(electedNanos.take() - second)).isGreaterThan(Duration.ofMillis(700));
        }
    }

    @Test
    void theNextIsElectedWhenTheLeadersNodeIsClosed() throws Exception {
        BlockingQueue<String> events = new LinkedBlockingQueue<>();
        ElastickvNode first = cluster.startClient("first");
        first.coordination().withLease(Duration.ofHours(1)).elect("boss", new Election.Listener() {
            @Override
            public void elected(Fence fence) {
                events.add("first");
            }

            @Override
            public void deposed() {
                events.add("deposed");
            }
        });
        assertThat(events.take()).isEqualTo("first");
        try (Election second = node.coordination().elect("boss", fence -> events.add("second"))) {
            assertThat(second.leadership()).isEmpty();
            first.close();
            assertThat(List.of(events.take(), events.take())).containsExactly("deposed", "second");
            assertThat(second.leadership()).isPresent();
        }
        assertThat(client.coordination().holder("boss")).isEmpty();
    }

    @Test
    void aCandidateWhoseListenerHasFailedStandsAgain() {
        AtomicInteger terms = new AtomicInteger();
        try (Election ignored = node.coordination().elect("clumsy", fence -> {
            if (terms.incrementAndGet() == 1) {
                throw new AssertionError("on purpose");
            }
        })) {
            await().atMost(PATIENCE).until(() -> terms.get() == 2);
        }
    }

    @Test
    void aLatchOpensWhenAllHaveCountedDown() throws Exception {
        DistributedLatch latch = client.coordination().latch("start", 4);
        CompletableFuture<Boolean> opened = inThread(() -> latch.await(PATIENCE));
        assertThat(latch.await(Duration.ofMillis(50))).isFalse();
        onAllNodes(1, through -> through.coordination().latch("start", 4).countDown());
        assertThat(opened.get()).isTrue();
        assertThat(latch.countDown()).isZero();
        latch.reset();
        assertThat(latch.count()).isEqualTo(4);
    }

    @Test
    void tokensGrowOverARestoreIntoAClusterWhoseClocksAreBehind(@TempDir Path directory) throws Exception {
        List<String> names =
                IntStream.range(0, 30).mapToObj(i -> "restored" + i).toList();
        Map<String, Long> before = new HashMap<>();
        for (String name : names) {
            before.put(name, nextToken(node, name));
        }
        node.backups().exportTo(directory.resolve("backup"), PATIENCE);

        try (ElastickvNode restored = TestSettings.faults(
                        Elastickv.builder()
                                .name("restored")
                                .requestTimeout(PATIENCE)
                                .port(FreePorts.choose())
                                .storage(StorageEngine.HEAP)
                                .dataDirectory(directory.resolve("data")),
                        (from, to) -> true,
                        () -> System.currentTimeMillis() - Duration.ofDays(1).toMillis())
                .start()) {
            restored.backups().importFrom(directory.resolve("backup"), ImportMode.INTO_EMPTY, PATIENCE);
            for (String name : names) {
                assertThat(nextToken(restored, name))
                        .isGreaterThan(before.get(name))
                        .isLessThan(nextToken(restored, name));
            }
        }
    }

    private static long nextToken(ElastickvNode through, String name) throws InterruptedException {
        try (Grant grant = through.coordination().mutex(name).acquire()) {
            return grant.fence().token();
        }
    }

    @Test
    void fencedWritesFailAsSoonAsTheHoldTimeHasVisiblyEnded() throws Exception {
        DistributedSemaphore mutex =
                node.coordination().withMaxHoldTime(Duration.ofMillis(5)).mutex("overdue");
        Bytes key = b("overdue");
        for (int i = 0; i < 40; i++) {
            Grant grant = mutex.acquire();
            Batch batch = Batch.builder().require(grant.fence()).put(key, key).build();
            // Spinning lets the write overtake the timer that sends the release.
            while (grant.isHeld()) {
                Thread.onSpinWait();
            }
            if (i % 2 == 0) {
                assertThat(node.store().execute(batch).fenceLost()).isTrue();
            } else {
                assertThatThrownBy(() -> node.store().transact(tx -> {
                            tx.require(grant.fence());
                            tx.put(key, key);
                            return true;
                        }))
                        .isInstanceOf(FenceLostException.class);
            }
        }
    }

    @Test
    void aThreadThatSkippedTheUnlockOfALostLockAcquiresItAgain() {
        var both = node.coordination().withLease(Duration.ofSeconds(3)).readWriteLock("guarded");
        for (FencedLock lost : List.of(both.readLock(), both.writeLock())) {
            lost.lock();
            lost.lock();
            Fence old = lost.fence();
            node.admin().forceRelease("guarded", PATIENCE);
            await().atMost(PATIENCE).pollInSameThread().until(() -> !lost.isHeldByCurrentThread());
            assertThat(lost.fence()).isEqualTo(old);

            both.writeLock().lock();
            assertThat(both.writeLock().fence().token()).isGreaterThan(old.token());
            both.writeLock().unlock();

            assertThat(node.coordination().holder("guarded")).isEmpty();
            assertThatThrownBy(lost::unlock).isInstanceOf(IllegalMonitorStateException.class);
        }
    }

    @Test
    void anInterruptedCloseOfAnElectionWaitsForTheListener() {
        Thread closer = Thread.currentThread();
        CompletableFuture<Fence> elected = new CompletableFuture<>();
        AtomicInteger deposed = new AtomicInteger();
        Election election = node.coordination().elect("interrupted", new Election.Listener() {
            @Override
            public void elected(Fence fence) {
                elected.complete(fence);
            }

            @Override
            public void deposed() {
                closer.interrupt();
                await().until(() -> !closer.isInterrupted() && closer.getState() == Thread.State.WAITING);
                deposed.incrementAndGet();
            }
        });
        elected.join();
        election.close();

        assertThat(Thread.interrupted()).isTrue();
        assertThat(deposed).hasValue(1);
    }
}
