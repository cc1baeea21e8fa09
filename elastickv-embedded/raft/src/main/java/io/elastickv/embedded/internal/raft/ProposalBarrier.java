package io.elastickv.embedded.internal.raft;

import io.elastickv.embedded.internal.raft.contract.ProposalCallback;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Wraps the callback of a proposal, and runs tasks when the proposal has ended in any way. */
final class ProposalBarrier implements ProposalCallback {
    private final ProposalCallback callback;
    private final Answers answers;
    private final List<Runnable> tasks = new ArrayList<>();

    private ProposalBarrier(ProposalCallback callback, Answers answers) {
        this.callback = callback;
        this.answers = answers;
    }

    /** Returns a callback that notifies {@code callback} and then runs {@code task}. */
    static ProposalCallback after(ProposalCallback callback, Runnable task, Answers answers) {
        ProposalBarrier barrier =
                callback instanceof ProposalBarrier existing ? existing : new ProposalBarrier(callback, answers);
        barrier.tasks.add(task);
        return barrier;
    }

    @Override
    public void applied(Object result) {
        ended(() -> callback.applied(result));
    }

    @Override
    public void notProposed(Refusal reason, @Nullable String leaderHint) {
        ended(() -> callback.notProposed(reason, leaderHint));
    }

    @Override
    public void unknown() {
        ended(callback::unknown);
    }

    private void ended(Runnable notification) {
        answers.deliver(notification);
        tasks.forEach(answers::deliver);
    }
}
