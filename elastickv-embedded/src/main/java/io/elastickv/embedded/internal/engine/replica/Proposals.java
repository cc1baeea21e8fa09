package io.elastickv.embedded.internal.engine.replica;

import io.elastickv.embedded.internal.raft.Answers;
import io.elastickv.embedded.internal.raft.contract.ProposalCallback;
import io.elastickv.embedded.internal.raft.contract.ProposalCallback.Refusal;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Collects proposed commands into batches, and tracks each batch until its outcome is known. A batch becomes one log
 * entry. This class is used only on the event loop.
 */
final class Proposals {

    static final int MAX_BATCH_COMMANDS = 1024;

    /** The size limit of a batch with several commands. A larger command gets a batch of its own. */
    static final int MAX_BATCH_BYTES = 256 << 10;

    /** The approximate heap that a proposal occupies in addition to its command. */
    private static final int COMMAND_OVERHEAD_BYTES = 32;

    /**
     * Defines which batches of commands count as small. A batch is small if its size is below {@code limit /
     * SMALL_DIVISOR}, where {@code limit} is the maximum number of uncommitted bytes.
     */
    private static final int SMALL_DIVISOR = 64;

    /**
     * Defines the extra room for small batches of commands. Small batches may exceed the limit on uncommitted bytes by
     * {@code limit / RESERVE_DIVISOR}. This reserve keeps large values from crowding out small commands, such as the
     * renewal of a lock.
     */
    private static final int RESERVE_DIVISOR = 8;

    /** The commands of one log entry. */
    static final class Batch {
        private final List<byte[]> commands = new ArrayList<>();

        /** The callbacks that have not been called yet, in the order of the commands. */
        private final ArrayDeque<ProposalCallback> callbacks = new ArrayDeque<>();

        private final List<Runnable> tasksAfter = new ArrayList<>(0);
        private long bytes;
        private boolean submitted;
        private boolean ended;
    }

    private final Answers answers;
    private final long maxUncommittedBytes;

    /** The batches that have not been submitted yet, oldest first. */
    private final ArrayDeque<Batch> waiting = new ArrayDeque<>();

    /**
     * The oldest batch whose outcome is not known yet, followed by all later batches. The later batches include those
     * that have not been submitted yet.
     */
    private final ArrayDeque<Batch> inProgress = new ArrayDeque<>();

    private long uncommittedBytes;

    Proposals(Answers answers, long maxUncommittedBytes) {
        this.answers = answers;
        this.maxUncommittedBytes = maxUncommittedBytes;
    }

    void add(byte[] command, ProposalCallback callback) {
        long bytes = (long) command.length + COMMAND_OVERHEAD_BYTES;
        Batch batch = waiting.peekLast();
        if (batch == null || batch.commands.size() == MAX_BATCH_COMMANDS || batch.bytes + bytes > MAX_BATCH_BYTES) {
            batch = new Batch();
            waiting.add(batch);
            inProgress.add(batch);
        }
        batch.commands.add(command);
        batch.callbacks.add(callback);
        batch.bytes += bytes;
    }

    /** Runs {@code task} when all current proposals have ended, or immediately if no proposal is in progress. */
    void afterAll(Runnable task) {
        Batch last = inProgress.peekLast();
        if (last == null) {
            task.run();
        } else {
            last.tasksAfter.add(task);
        }
    }

    /** Returns whether a submitted batch has no outcome yet. */
    boolean hasSubmitted() {
        return uncommittedBytes > 0;
    }

    /**
     * Submits the waiting batches by passing each batch and its log entry to {@code log}. If the limit on uncommitted
     * bytes has been reached, a batch is refused instead.
     */
    void submit(BiConsumer<byte[], Batch> log) {
        for (Batch batch : takeWaiting()) {
            byte[] entry = fits(batch) ? encode(batch) : null;
            if (entry == null) {
                notProposed(batch, Refusal.OVERLOADED, null);
            } else if (!batch.ended) {
                batch.submitted = true;
                uncommittedBytes += batch.bytes;
                log.accept(entry, batch);
            }
        }
    }

    /**
     * Removes and returns the waiting batches. The batches are removed before they are handled, because a callback may
     * add a new proposal during the handling.
     */
    private List<Batch> takeWaiting() {
        List<Batch> taken = waiting.isEmpty() ? List.of() : new ArrayList<>(waiting);
        waiting.clear();
        return taken;
    }

    private boolean fits(Batch batch) {
        boolean small = batch.bytes < maxUncommittedBytes / SMALL_DIVISOR;
        long limit = maxUncommittedBytes + (small ? maxUncommittedBytes / RESERVE_DIVISOR : 0);
        // If nothing else is uncommitted, accept a batch even if it is larger than the limit on uncommitted bytes.
        return uncommittedBytes == 0 || uncommittedBytes + batch.bytes <= limit;
    }

    /** Returns the batch's log entry, or null if the heap has no room for the entry at the moment. */
    private static byte @Nullable [] encode(Batch batch) {
        try {
            return CommandBatch.encode(batch.commands);
        } catch (OutOfMemoryError e) {
            return null;
        } finally {
            batch.commands.clear();
        }
    }

    /** Passes the result of the batch's next command to its proposer. */
    void applied(Batch batch, Object result) {
        ProposalCallback callback = batch.callbacks.poll();
        if (callback == null) {
            return; // The batch has already ended with an unknown outcome.
        }
        try {
            callback.applied(result);
        } catch (RuntimeException | Error e) {
            answers.callbackFailed(e);
        }
    }

    /** Ends a batch that has not entered the log. */
    void notProposed(Batch batch, Refusal reason, @Nullable String leaderHint) {
        end(batch, callback -> callback.notProposed(reason, leaderHint));
    }

    /** Ends a submitted batch. The commands that have not received a result get an unknown outcome. */
    void ended(Batch batch) {
        end(batch, ProposalCallback::unknown);
    }

    /** Refuses the batches that have not been submitted. */
    void refuseWaiting(Refusal reason, @Nullable String leaderHint) {
        for (Batch batch : takeWaiting()) {
            notProposed(batch, reason, leaderHint);
        }
    }

    /** Ends all proposals because the replica has stopped. */
    void failAll() {
        waiting.clear();
        for (Batch batch : List.copyOf(inProgress)) {
            if (batch.submitted) {
                ended(batch);
            } else {
                notProposed(batch, Refusal.FAILED, null);
            }
        }
    }

    private void end(Batch batch, Consumer<ProposalCallback> outcome) {
        if (batch.ended) {
            return;
        }
        batch.ended = true;
        if (batch.submitted) {
            uncommittedBytes -= batch.bytes;
        }
        while (!batch.callbacks.isEmpty()) {
            ProposalCallback callback = batch.callbacks.remove();
            answers.deliver(() -> outcome.accept(callback));
        }
        batch.commands.clear();
        // A task from afterAll() may run only when its batch and all earlier batches have ended. So start at the oldest
        // batch, and stop at the first batch that has not ended. Batches can end out of order: a later batch may be
        // refused while an earlier batch still waits for its result.
        Batch oldest;
        while ((oldest = inProgress.peek()) != null && oldest.ended) {
            inProgress.remove();
            oldest.tasksAfter.forEach(answers::deliver);
        }
    }
}
