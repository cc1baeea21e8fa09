package io.elastickv.redis.internal.command;

import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Attaches completion callbacks that do not throw to futures. */
public final class Futures {

    private Futures() {}

    /** Calls {@code callback} with the future's value or failure when the future completes. */
    @SuppressWarnings("FutureReturnValueIgnored") // The callback handles the failure and does not throw.
    public static <T> void whenDone(CompletableFuture<T> future, BiConsumer<T, @Nullable Throwable> callback) {
        future.whenComplete(callback);
    }
}
