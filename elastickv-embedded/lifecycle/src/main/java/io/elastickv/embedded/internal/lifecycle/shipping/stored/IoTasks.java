package io.elastickv.embedded.internal.lifecycle.shipping.stored;

import io.elastickv.embedded.internal.common.Environment;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;

/** Runs calls to the meeting place on other threads. */
public final class IoTasks {
    /** A call that blocks. */
    public interface Task<T> {
        T run() throws IOException;
    }

    private IoTasks() {}

    public static <T> CompletableFuture<T> start(Executor executor, Task<T> task) {
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return task.run();
                    } catch (IOException e) {
                        throw new CompletionException(e);
                    }
                },
                executor);
    }

    /** Waits for a task, and throws the task's own exception if that is an {@link IOException}. */
    public static <T> T join(Environment environment, CompletableFuture<T> task) throws IOException {
        try {
            return environment.join(task);
        } catch (CompletionException e) {
            throw e.getCause() instanceof IOException cause ? cause : new IOException(e.getCause());
        }
    }
}
