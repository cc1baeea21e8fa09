package io.elastickv.embedded.internal.routing;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.ElastickvException;

/** A completion callback for tests. The callback records the outcome, and must be called only once. */
public class Told<T> implements Completion<T> {

    private int times;
    private T result;
    private ElastickvException failure;

    @Override
    public synchronized void success(T value) {
        times++;
        result = value;
    }

    @Override
    public synchronized void failure(ElastickvException cause) {
        times++;
        failure = cause;
    }

    public synchronized int times() {
        return times;
    }

    public synchronized boolean succeeded() {
        return times > 0 && failure == null;
    }

    public synchronized T result() {
        assertThat(times).as("times told").isEqualTo(1);
        assertThat(failure).isNull();
        return result;
    }

    public synchronized ElastickvException failure() {
        assertThat(times).as("times told").isEqualTo(1);
        assertThat(failure).isNotNull();
        return failure;
    }
}
