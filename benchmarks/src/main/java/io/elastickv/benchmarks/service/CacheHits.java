package io.elastickv.benchmarks.service;

import io.elastickv.benchmarks.cluster.SingleNode;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;

/** A Spring application with a filled cache, whose hits can be measured. */
final class CacheHits implements AutoCloseable {
    private static final int CALLS_PER_CLOCK_READ = 1000;

    /** The ways to read the cache. */
    enum Call {
        PROXY("@Cacheable, one argument"),
        PROXY_WITH_TWO_ARGUMENTS("@Cacheable, two arguments"),
        DIRECT("Cache.get");

        final String title;

        Call(String title) {
            this.title = title;
        }
    }

    private record Reads(long hits, long cpuNanos) {}

    @EnableCaching
    static class Caching {}

    /** Each call that is not a hit returns a new object. */
    static class Products {
        @Cacheable("names")
        public String name(String id) {
            return "name of " + id;
        }

        @Cacheable("labels")
        public String label(String id, int size) {
            return id + " in size " + size;
        }
    }

    private final AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
    private final Products products;
    private final Cache names;
    private final String[] keys;

    CacheHits(CacheManager manager, int keyCount) {
        context.registerBean(CacheManager.class, () -> manager);
        context.register(Caching.class, Products.class);
        context.refresh();
        this.products = context.getBean(Products.class);
        this.names = Objects.requireNonNull(manager.getCache("names"));
        this.keys = IntStream.range(0, keyCount).mapToObj(i -> "product-" + i).toArray(String[]::new);
        long deadlineNanos = System.nanoTime() + SingleNode.TIMEOUT.toNanos();
        while (!readsAreLocal()) {
            if (System.nanoTime() - deadlineNanos > 0) {
                throw new IllegalStateException("The cache did not keep its entries in memory. Use fewer keys.");
            }
            LockSupport.parkNanos(100_000_000);
        }
    }

    /** Reads every key twice. Only a hit in local memory returns the same object again. */
    @SuppressWarnings("ReferenceEquality")
    private boolean readsAreLocal() {
        boolean local = true;
        for (Call call : Call.values()) {
            for (String key : keys) {
                Object first = read(call, key);
                local &= first != null && first == read(call, key);
            }
        }
        return local;
    }

    private @Nullable Object read(Call call, String key) {
        return switch (call) {
            case PROXY -> products.name(key);
            case PROXY_WITH_TWO_ARGUMENTS -> products.label(key, 7);
            case DIRECT -> {
                Cache.ValueWrapper found = names.get(key);
                yield found == null ? null : found.get();
            }
        };
    }

    /** Returns the CPU nanoseconds of the reading threads per hit. */
    double measure(Call call, int threads, Duration duration) throws InterruptedException, ExecutionException {
        ExecutorService pool = Executors.newFixedThreadPool(threads);
        try {
            long startNanos = System.nanoTime();
            List<Callable<Reads>> readers = new ArrayList<>();
            for (int i = 0; i < threads; i++) {
                int firstKey = i * keys.length / threads;
                readers.add(() -> readUntil(call, firstKey, startNanos + duration.toNanos()));
            }
            double hits = 0;
            long cpuNanos = 0;
            for (Future<Reads> reader : pool.invokeAll(readers)) {
                hits += reader.get().hits;
                cpuNanos += reader.get().cpuNanos;
            }
            return cpuNanos / hits;
        } finally {
            pool.shutdown();
        }
    }

    private Reads readUntil(Call call, int firstKey, long endNanos) {
        ThreadMXBean clock = ManagementFactory.getThreadMXBean();
        long startCpuNanos = clock.getCurrentThreadCpuTime();
        long hits = 0;
        int next = firstKey;
        do {
            for (int i = 0; i < CALLS_PER_CLOCK_READ; i++) {
                if (read(call, keys[next]) == null) {
                    throw new IllegalStateException("The cache lost an entry during the measurement.");
                }
                next = next + 1 == keys.length ? 0 : next + 1;
            }
            hits += CALLS_PER_CLOCK_READ;
        } while (System.nanoTime() - endNanos < 0);
        return new Reads(hits, clock.getCurrentThreadCpuTime() - startCpuNanos);
    }

    @Override
    public void close() {
        context.close();
    }
}
