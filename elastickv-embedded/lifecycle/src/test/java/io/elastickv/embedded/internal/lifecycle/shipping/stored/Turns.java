package io.elastickv.embedded.internal.lifecycle.shipping.stored;

import io.elastickv.embedded.internal.common.Environment;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.function.Executable;

/** Runs several blocking tasks one at a time, and switches between them in a seeded order. */
final class Turns {
    private final Random random;
    private final List<Semaphore> waiting = new ArrayList<>();
    private final CompletableFuture<Void> done = new CompletableFuture<>();

    Turns(Random random) {
        this.random = random;
    }

    /** Adds a task. May be called before {@link #run}, or by a running task. */
    void add(Executable task) {
        Semaphore turn = new Semaphore(0);
        waiting.add(turn);
        Environment.SYSTEM.startThread("turn", () -> {
            turn.acquireUninterruptibly();
            try {
                task.execute();
            } catch (Throwable e) {
                done.completeExceptionally(e);
            }
            pass();
        });
    }

    /** Lets any task continue, possibly the calling one. */
    void pause() {
        Semaphore turn = new Semaphore(0);
        waiting.add(turn);
        pass();
        turn.acquireUninterruptibly();
    }

    /** Waits until all tasks have ended, or one has failed. */
    void run() {
        pass();
        done.join();
    }

    private void pass() {
        if (waiting.isEmpty()) {
            done.complete(null);
        } else {
            waiting.remove(random.nextInt(waiting.size())).release();
        }
    }
}
