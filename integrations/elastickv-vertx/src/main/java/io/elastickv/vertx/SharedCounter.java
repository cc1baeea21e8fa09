package io.elastickv.vertx;

import io.elastickv.api.DistributedCounter;
import io.vertx.core.Future;
import io.vertx.core.shareddata.Counter;

/** Presents a counter to Vert.x. */
record SharedCounter(ElastickvClusterManager manager, DistributedCounter.Async counter) implements Counter {
    @Override
    public Future<Long> get() {
        return manager.onContext(counter.get());
    }

    @Override
    public Future<Long> incrementAndGet() {
        return manager.onContext(counter.incrementAndGet());
    }

    @Override
    public Future<Long> getAndIncrement() {
        return manager.onContext(counter.getAndIncrement());
    }

    @Override
    public Future<Long> decrementAndGet() {
        return manager.onContext(counter.decrementAndGet());
    }

    @Override
    public Future<Long> addAndGet(long delta) {
        return manager.onContext(counter.addAndGet(delta));
    }

    @Override
    public Future<Long> getAndAdd(long delta) {
        return manager.onContext(counter.getAndAdd(delta));
    }

    @Override
    public Future<Boolean> compareAndSet(long expected, long value) {
        return manager.onContext(counter.compareAndSet(expected, value));
    }
}
