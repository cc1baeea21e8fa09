package io.elastickv.embedded.internal.client.call;

import io.elastickv.api.ElastickvException;
import io.elastickv.api.OutcomeUnknownException;
import io.elastickv.embedded.internal.routing.Completion;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Combines the parts of an operation that spans several shards, and completes when all parts have completed.
 *
 * <p>This class is thread-safe. The parts may complete on different event loops, and the data that they collect is
 * visible to the thread that builds the result.
 */
final class Gather<T> {

    private final Completion<T> completion;
    private final Supplier<T> result;
    private final boolean changes;
    private int missing;
    private int succeeded;
    private @Nullable ElastickvException failure;

    /**
     * Creates an instance that waits for the given number of parts.
     *
     * @param changes whether the parts modify data. If such an operation has both successful and failed parts, it has
     *     partly taken effect and fails with an {@link OutcomeUnknownException}.
     */
    Gather(int parts, boolean changes, Completion<T> completion, Supplier<T> result) {
        this.missing = parts;
        this.changes = changes;
        this.completion = completion;
        this.result = result;
    }

    /**
     * Returns the completion for one part. The {@code collect} callback receives the part's result under a lock, so the
     * callbacks of different parts never run concurrently.
     */
    <P> Completion<P> part(Consumer<P> collect) {
        return new Completion<>() {
            @Override
            public void success(P value) {
                finish(() -> {
                    collect.accept(value);
                    succeeded++;
                });
            }

            @Override
            public void failure(ElastickvException partFailure) {
                finish(() -> {
                    if (failure == null || partFailure instanceof OutcomeUnknownException) {
                        failure = partFailure;
                    }
                });
            }
        };
    }

    private void finish(Runnable note) {
        synchronized (this) {
            note.run();
            if (--missing > 0) {
                return;
            }
        }
        ElastickvException failed = failure;
        if (failed == null) {
            completion.success(result.get());
        } else if (changes && succeeded > 0 && !(failed instanceof OutcomeUnknownException)) {
            completion.failure(new OutcomeUnknownException(
                    "the operation was applied only in part: " + succeeded
                            + " of its parts took effect, but another part failed: " + failed.getMessage(),
                    failed));
        } else {
            completion.failure(failed);
        }
    }
}
