package io.elastickv.embedded.internal.raft;

import io.elastickv.embedded.internal.raft.core.RaftCore;
import java.util.ArrayDeque;

/**
 * Those who want to know how the followers of a quiescent group are, of which its leader has only old news: they wait
 * until all have answered a heartbeat. On the group's loop.
 */
final class ContactWaiters {

    /** Who has not answered by then is reported as silent. */
    private static final long PATIENCE_NANOS = 100_000_000L;

    private final Answers answers;
    private final ArrayDeque<Runnable> waiting = new ArrayDeque<>(1);
    private long sinceNanos;

    ContactWaiters(Answers answers) {
        this.answers = answers;
    }

    boolean isEmpty() {
        return waiting.isEmpty();
    }

    void add(Runnable waiter, long nowNanos) {
        if (waiting.isEmpty()) {
            sinceNanos = nowNanos;
        }
        waiting.add(waiter);
    }

    /** Lets them go on if there is nothing more to wait for. */
    void settle(RaftCore core, long nowNanos) {
        if (!waiting.isEmpty()
                && (nowNanos - sinceNanos >= PATIENCE_NANOS
                        || core.progress().stream().allMatch(peer -> peer.lastContactNanos() - sinceNanos >= 0))) {
            release();
        }
    }

    void release() {
        for (Runnable waiter = waiting.poll(); waiter != null; waiter = waiting.poll()) {
            answers.tell(waiter);
        }
    }
}
