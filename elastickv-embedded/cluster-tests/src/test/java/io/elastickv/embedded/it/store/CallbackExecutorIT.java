package io.elastickv.embedded.it.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeyValueStore;
import io.elastickv.embedded.LocalCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests that futures complete regardless of how the application's executor behaves. Also tests that a future never
 * completes on a thread where a callback could block the node.
 */
@Timeout(60)
class CallbackExecutorIT {

    private static final int CALLS = 200;

    @Test
    void futuresCompleteWhenTheExecutorIsFullAndWhenItHasEnded() throws Exception {
        ThreadPoolExecutor small = new ThreadPoolExecutor(1, 1, 1, TimeUnit.SECONDS, new SynchronousQueue<>());
        try (LocalCluster cluster = clusterWith(small)) {
            callAndWaitInCallbacks(cluster.store(0));
            small.shutdown();
            callAndWaitInCallbacks(cluster.store(0));
        }
    }

    @Test
    void futuresCompleteWhenTheExecutorRunsThemOnTheCaller() throws Exception {
        try (LocalCluster cluster = clusterWith(Runnable::run)) {
            callAndWaitInCallbacks(cluster.store(0));
        }
    }

    /**
     * Tests that the node does not deadlock with the application's thread pool. When the pool's queue is full, the pool
     * blocks the submitting thread, which is a common form of backpressure. Meanwhile, the task that runs in the pool
     * waits for the node.
     */
    @Test
    void theNodeGoesOnWhileTheExecutorMakesItWait() throws Exception {
        CountDownLatch full = new CountDownLatch(1);
        ThreadPoolExecutor slowing =
                new ThreadPoolExecutor(1, 1, 1, TimeUnit.SECONDS, new ArrayBlockingQueue<>(1), (task, pool) -> {
                    full.countDown();
                    putOrRefuse(pool.getQueue(), task);
                });
        try (LocalCluster cluster = clusterWith(slowing)) {
            KeyValueStore store = cluster.store(0);
            Future<Long> task = slowing.submit(() -> {
                full.await();
                return store.put(Bytes.utf8("key"), Bytes.utf8("value"));
            });
            slowing.execute(() -> {}); // Fills the queue.
            CompletableFuture<Long> call = store.async().put(Bytes.utf8("other"), Bytes.utf8("value"));
            assertThat(task.get(20, TimeUnit.SECONDS)).isPositive();
            assertThat(call.get(20, TimeUnit.SECONDS)).isPositive();
        } finally {
            slowing.shutdownNow();
        }
    }

    private static void putOrRefuse(BlockingQueue<Runnable> queue, Runnable task) {
        try {
            queue.put(task);
        } catch (InterruptedException e) {
            throw new RejectedExecutionException(e);
        }
    }

    @Test
    void futuresCompleteThatTheExecutorHasDropped() throws Exception {
        ExecutorService single = Executors.newSingleThreadExecutor();
        try (LocalCluster cluster = clusterWith(single)) {
            CountDownLatch ended = new CountDownLatch(1);
            single.execute(() -> awaitUninterruptibly(ended));
            CompletableFuture<Long> put = cluster.store(0).async().put(Bytes.utf8("key"), Bytes.utf8("value"));
            assertThat(cluster.store(0).put(Bytes.utf8("key"), Bytes.utf8("next")))
                    .isPositive();
            single.shutdownNow();
            ended.countDown();
            assertThat(put.get(20, TimeUnit.SECONDS)).isPositive();
        }
    }

    private static LocalCluster clusterWith(Executor callbacks) {
        return LocalCluster.builder()
                .nodes(1)
                .shards(1)
                .customize((i, builder) -> builder.callbackExecutor(callbacks))
                .startAndAwaitReady();
    }

    private static void callAndWaitInCallbacks(KeyValueStore store) throws Exception {
        List<CompletableFuture<Boolean>> calls = new ArrayList<>();
        for (int i = 0; i < CALLS; i++) {
            Bytes key = Bytes.utf8("key" + i);
            calls.add(store.async()
                    .put(key, key)
                    .thenApply(version -> store.get(key).isPresent()));
        }
        for (CompletableFuture<Boolean> call : calls) {
            assertThat(call.get(20, TimeUnit.SECONDS)).isTrue();
        }
    }

    private static void awaitUninterruptibly(CountDownLatch latch) {
        boolean interrupted = true;
        while (interrupted) {
            try {
                latch.await();
                interrupted = false;
            } catch (InterruptedException e) {
                // The executor is shutting down, which the test is waiting for.
            }
        }
    }
}
