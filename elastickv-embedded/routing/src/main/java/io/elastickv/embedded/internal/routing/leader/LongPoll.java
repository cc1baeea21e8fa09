package io.elastickv.embedded.internal.routing.leader;

import io.elastickv.embedded.internal.command.query.CoordinationQuery;
import io.elastickv.embedded.internal.command.query.KeyWaitAnswer;
import io.elastickv.embedded.internal.command.query.KeyWaitQuery;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.command.query.SlotAnswer;
import io.elastickv.embedded.internal.command.query.SlotQuery;
import io.elastickv.embedded.internal.raft.EventLoop;
import io.elastickv.embedded.internal.raft.contract.ProposalCallback;
import io.elastickv.embedded.internal.servicestate.KeyWaits;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.watch.state.Feeds;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Holds back the response to a query that found nothing new, until the replica has applied a relevant command or at
 * most one second has passed. Must be used on the replica's event loop.
 */
final class LongPoll implements ShardEndpoint.QueryReply {
    /** The maximum wait, which is half of the client's timeout for one attempt. */
    private static final long WAIT_NANOS = 1_000_000_000L;

    /** Polls end at multiples of this time, so that their answers and the next polls share network frames. */
    private static final long GRID_NANOS = WAIT_NANOS / 8;

    private final EventLoop loop;
    private final ShardStateMachine machine;
    private final Query query;
    private final ShardEndpoint.QueryReply reply;
    private final Runnable answerAgain;

    LongPoll(
            EventLoop loop,
            ShardStateMachine machine,
            Query query,
            ShardEndpoint.QueryReply reply,
            Runnable answerAgain) {
        this.loop = loop;
        this.machine = machine;
        this.query = query;
        this.reply = reply;
        this.answerAgain = answerAgain;
    }

    @Override
    public void answered(QueryResult result) {
        Object lockSubject = query instanceof CoordinationQuery lock ? lock.awaitedSubject(result) : null;
        if (result instanceof SlotAnswer.Changes changes && changes.status() == SlotAnswer.Changes.Status.NOTHING_NEW) {
            await(Feeds.idOf(((SlotQuery.Changes) query).keys()), result);
        } else if (query instanceof KeyWaitQuery poll
                && poll.isPoll()
                && result instanceof KeyWaitAnswer answer
                && answer.known()
                && answer.changed().isEmpty()) {
            await(KeyWaits.subjectOf(poll), result);
        } else if (lockSubject != null) {
            await(lockSubject, result);
        } else {
            reply.answered(result);
        }
    }

    private void await(Object subject, QueryResult nothingYet) {
        // An alarm cannot be cancelled. It must not keep the reply of a woken poll, which holds the changed values.
        AtomicReference<Runnable> timeOut = new AtomicReference<>(() -> {});
        Runnable cancel = machine.system().waiters.add(subject, () -> {
            timeOut.set(() -> {});
            loop.executeUnlessEnded(answerAgain);
        });
        timeOut.set(() -> {
            cancel.run();
            reply.answered(nothingYet);
        });
        loop.tickAt(
                now -> timeOut.getAndSet(() -> {}).run(),
                Math.floorDiv(loop.nowNanos() + WAIT_NANOS, GRID_NANOS) * GRID_NANOS);
    }

    @Override
    public void refused(ProposalCallback.Refusal reason, @Nullable String leaderHint) {
        reply.refused(reason, leaderHint);
    }
}
