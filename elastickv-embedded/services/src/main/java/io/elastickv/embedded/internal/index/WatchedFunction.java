package io.elastickv.embedded.internal.index;

import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs an index's function on the node's threads, one call at a time. If a call hangs, its thread is abandoned and the
 * work continues on another thread, so that the index recovers once the entry is replaced.
 */
final class WatchedFunction {

    /** Counting reviews instead of time keeps a pause of the whole process from looking like a hang. */
    private static final int REVIEWS_UNTIL_HUNG = 3;

    private static final int MAX_ABANDONED_THREADS = 4;

    private record Call(byte[] value, byte[] key, Consumer<Supplier<Terms>> onHang) {}

    private final IndexDefinition<?, ?, ?> definition;
    private final @Nullable ClassLoader applicationLoader =
            Thread.currentThread().getContextClassLoader();
    private final AtomicReference<@Nullable Call> running = new AtomicReference<>();
    private final List<Call> abandoned = new CopyOnWriteArrayList<>();
    private @Nullable Call reviewed;
    private int reviews;
    private volatile @Nullable String obstacle;

    WatchedFunction(IndexDefinition<?, ?, ?> definition) {
        this.definition = definition;
    }

    /**
     * Computes the terms of an entry.
     *
     * @param onHang receives the failure if the call hangs, and must not block. Describing the failure runs the
     *     application's codec for keys, and must be left to another thread.
     * @return the terms, or null if {@code onHang} has taken over, in which case the calling thread must stop its work
     */
    @Nullable
    Terms apply(byte[] key, byte[] value, Consumer<Supplier<Terms>> onHang) {
        for (Call hung : abandoned) {
            if (Arrays.equals(hung.value, value)) {
                return hang(key);
            }
        }
        Call call = new Call(value, key, onHang);
        Thread thread = Thread.currentThread();
        ClassLoader ownLoader = thread.getContextClassLoader();
        running.set(call);
        Terms terms;
        boolean inTime;
        try {
            thread.setContextClassLoader(applicationLoader);
            terms = definition.termsOfStored(key, value);
        } finally {
            thread.setContextClassLoader(ownLoader);
            inTime = running.compareAndSet(call, null);
        }
        if (inTime) {
            return terms;
        }
        abandoned.remove(call);
        return null;
    }

    /** Describes a hung call that cannot be abandoned because too many threads hang, or returns null. */
    @Nullable
    String obstacle() {
        return obstacle;
    }

    /** Looks for a hung call. Must be called once per second, by one thread at a time. */
    void review() {
        Call call = running.get();
        reviews = call != null && call.equals(reviewed) ? reviews + 1 : 0;
        reviewed = call;
        obstacle = null;
        if (call == null || reviews < REVIEWS_UNTIL_HUNG) {
            return;
        }
        if (abandoned.size() >= MAX_ABANDONED_THREADS) {
            obstacle = definition.id
                    + ": The function or a codec hangs for several entries. Replace or remove the entries that earlier"
                    + " failures have named, or correct the function, and restart the node.";
            return;
        }
        abandoned.add(call);
        if (running.compareAndSet(call, null)) {
            call.onHang.accept(() -> hang(call.key));
        } else {
            abandoned.remove(call);
        }
    }

    private Terms hang(byte[] key) {
        return definition.failure(key, "or a codec has not returned for " + REVIEWS_UNTIL_HUNG + " s");
    }
}
