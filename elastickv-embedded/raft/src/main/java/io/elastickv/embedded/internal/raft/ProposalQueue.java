package io.elastickv.embedded.internal.raft;

import io.elastickv.embedded.internal.raft.contract.ProposalCallback;
import io.elastickv.embedded.internal.raft.contract.ProposalCallback.Refusal;
import io.elastickv.embedded.internal.raft.core.RaftCore;
import io.elastickv.embedded.internal.raft.core.model.LogEntry;
import io.elastickv.embedded.internal.raft.core.model.Proposal;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Tracks a group's proposals in progress. A proposal waits first to be appended to the log and then to be applied. This
 * class is used only on the group's event loop.
 */
final class ProposalQueue {

    private static final int MAX_PROPOSAL_ENTRIES = 1024;
    private static final long MAX_PROPOSAL_BYTES = 1 << 20;

    private record Proposed(byte[] payload, ProposalCallback callback) {}

    private record Pending(long index, long term, ProposalCallback callback) {}

    private final Answers answers;
    private ArrayList<Proposed> waiting = new ArrayList<>();
    private final ArrayDeque<Pending> pending = new ArrayDeque<>();

    ProposalQueue(Answers answers) {
        this.answers = answers;
    }

    void add(byte[] payload, ProposalCallback callback) {
        waiting.add(new Proposed(payload, callback));
    }

    /** Runs {@code task} when the newest proposal has ended, or immediately if no proposal is in progress. */
    void afterAll(Runnable task) {
        if (!waiting.isEmpty()) {
            Proposed last = waiting.remove(waiting.size() - 1);
            add(last.payload, ProposalBarrier.after(last.callback, task, answers));
        } else if (!pending.isEmpty()) {
            Pending last = pending.removeLast();
            accepted(last.index, last.term, ProposalBarrier.after(last.callback, task, answers));
        } else {
            task.run();
        }
    }

    /** Passes the queued proposals to the core, and fails the proposals that the core rejects. */
    void submit(RaftCore core) {
        if (waiting.isEmpty()) {
            return;
        }
        ArrayList<Proposed> batch = waiting;
        waiting = new ArrayList<>();
        // The core accepts or rejects all proposals of one call together. The proposals are therefore submitted in
        // chunks of limited size, so that a large backlog is not rejected as a whole.
        int from = 0;
        while (from < batch.size()) {
            int to = from;
            long bytes = 0;
            List<byte[]> payloads = new ArrayList<>(Math.min(batch.size() - from, MAX_PROPOSAL_ENTRIES));
            while (to < batch.size()
                    && to - from < MAX_PROPOSAL_ENTRIES
                    && (to == from || bytes + batch.get(to).payload.length <= MAX_PROPOSAL_BYTES)) {
                byte[] payload = batch.get(to++).payload;
                payloads.add(payload);
                bytes += payload.length;
            }
            Proposal outcome;
            try {
                outcome = core.propose(payloads);
            } catch (RuntimeException | Error e) {
                // The exception will stop the replica. Put the remaining proposals back into the queue, because a
                // stopping replica rejects all queued proposals. Rejecting the remaining proposals is safe, because
                // they have been neither written to the log nor sent to another replica.
                waiting.addAll(0, batch.subList(from, batch.size()));
                throw e;
            }
            for (int i = from; i < to; i++) {
                ProposalCallback callback = batch.get(i).callback;
                if (outcome instanceof Proposal.Accepted accepted) {
                    accepted(accepted.firstIndex() + i - from, accepted.term(), callback);
                } else if (outcome instanceof Proposal.NotLeader notLeader) {
                    answers.deliver(() ->
                            callback.notProposed(Refusal.NOT_LEADER, ReplicaGroup.nodeOf(notLeader.leaderHint())));
                } else {
                    answers.deliver(() -> callback.notProposed(Refusal.OVERLOADED, null));
                }
            }
            from = to;
        }
    }

    /** Registers the callback for an appended entry. Calls must be made in ascending order of index. */
    void accepted(long index, long term, ProposalCallback callback) {
        pending.add(new Pending(index, term, callback));
    }

    /**
     * Completes the proposal that was appended at the index of the applied entry. If the applied entry is not the
     * proposed entry, the proposal was overwritten and fails.
     */
    void applied(LogEntry entry, @Nullable Object result, @Nullable String leadingMember) {
        Pending head;
        while ((head = pending.peek()) != null && head.index <= entry.index()) {
            pending.poll();
            try {
                if (head.index == entry.index() && head.term == entry.term() && result != null) {
                    head.callback.applied(result);
                } else {
                    // Another leader's entry has replaced the proposed entry, so the proposal can never be committed.
                    head.callback.notProposed(Refusal.NOT_LEADER, ReplicaGroup.nodeOf(leadingMember));
                }
            } catch (RuntimeException | Error e) {
                answers.callbackFailed(e);
            }
        }
    }

    /**
     * Reports an unknown outcome for all uncommitted proposals, because this replica has lost the leadership. The next
     * leader may either commit or overwrite the uncommitted entries. Proposals that are already committed complete
     * normally when their entries are applied.
     *
     * <p>After an unknown outcome, the caller can safely retry the command. The caller's client session prevents a
     * command from being applied twice.
     */
    void leadershipLost(long commitIndex) {
        Pending last;
        ArrayDeque<Pending> lost = new ArrayDeque<>();
        while ((last = pending.peekLast()) != null && last.index > commitIndex) {
            lost.addFirst(last);
            pending.pollLast();
        }
        lost.forEach(one -> answers.deliver(one.callback::unknown));
    }

    /**
     * Reports an unknown outcome for the proposals up to {@code index}, because an installed snapshot has replaced
     * their entries.
     */
    void skipped(long index) {
        Pending head;
        while ((head = pending.peek()) != null && head.index <= index) {
            pending.poll();
            answers.deliver(head.callback::unknown);
        }
    }

    /**
     * Ends all proposals because the replica has stopped. Proposals that are already in the log get an unknown outcome.
     */
    void failAll() {
        ArrayList<Proposed> refused = waiting;
        waiting = new ArrayList<>();
        for (Proposed proposed : refused) {
            answers.deliver(() -> proposed.callback.notProposed(Refusal.FAILED, null));
        }
        skipped(Long.MAX_VALUE);
    }
}
