package io.elastickv.embedded.internal.client;

import io.elastickv.api.ElastickvException;
import io.elastickv.api.NotAppliedException;
import io.elastickv.api.ReadConsistency;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.KeyBounds;
import io.elastickv.embedded.internal.command.QueryResult;
import io.elastickv.embedded.internal.command.RangeCommand;
import io.elastickv.embedded.internal.command.RangeQuery;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.routing.Completion;
import io.elastickv.embedded.internal.routing.Requests;
import io.elastickv.embedded.internal.routing.Router;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Sends the commands and queries on key ranges, once the cluster version allows them. */
final class RangeCalls {

    private RangeCalls() {}

    static <R extends QueryResult> Call<R> read(RangeQuery query, Class<R> type) {
        return ShardCalls.since(
                ClusterVersion.THIRD,
                (requests, deadlineNanos, completion) -> new Reserving<QueryResult>(
                                requests,
                                query.slot(),
                                query.keys(),
                                deadlineNanos,
                                reply -> requests.readOnce(
                                        query.slot(), query, ReadConsistency.linearizable(), deadlineNanos, reply),
                                ShardCalls.expecting(type, completion))
                        .start());
    }

    static Call<Long> delete(int slot, KeyBounds keys) {
        RangeCommand command = new RangeCommand.Delete(slot, keys);
        return ShardCalls.since(
                ClusterVersion.THIRD,
                (requests, deadlineNanos, completion) -> new Reserving<CommandResult>(
                                requests,
                                slot,
                                keys,
                                deadlineNanos,
                                reply -> requests.writeOnce(slot, command, keys.from().length, deadlineNanos, reply),
                                ShardCalls.expecting(
                                        CommandResult.Count.class,
                                        ShardCalls.mapped(CommandResult.Count::count, completion)))
                        .start());
    }

    /**
     * Repeats a request while transactions block it. A range can be blocked permanently by transactions that do not
     * conflict with each other. After a few attempts, this class therefore reserves the range, which makes the leader
     * delay new transactions until the request has been answered.
     */
    private static final class Reserving<R> implements Completion<R> {
        private static final int ATTEMPTS_WITHOUT_RESERVATION = 3;
        private static final long RELEASE_NANOS = TimeUnit.SECONDS.toNanos(1);

        private final Requests requests;
        private final int slot;
        private final KeyBounds keys;
        private final long deadlineNanos;
        private final Consumer<Completion<R>> sendOnce;
        private final Completion<R> completion;
        private final long reservationId;
        private int attempts;

        Reserving(
                Requests requests,
                int slot,
                KeyBounds keys,
                long deadlineNanos,
                Consumer<Completion<R>> sendOnce,
                Completion<R> completion) {
            this.requests = requests;
            this.reservationId = requests.scheduler().randomId();
            this.slot = slot;
            this.keys = keys;
            this.deadlineNanos = deadlineNanos;
            this.sendOnce = sendOnce;
            this.completion = completion;
        }

        void start() {
            requests.repeatWhileBlocked(deadlineNanos, this::attempt, this);
        }

        private void attempt(Completion<R> reply) {
            if (++attempts <= ATTEMPTS_WITHOUT_RESERVATION) {
                sendOnce.accept(reply);
                return;
            }
            reserve(true, deadlineNanos, () -> sendOnce.accept(reply), failure -> reply.failure(notApplied(failure)));
        }

        /** A reservation changes no entry, so the caller's operation had no effect whatever became of it. */
        private static ElastickvException notApplied(ElastickvException failure) {
            return failure instanceof NotAppliedException
                    ? failure
                    : new UnavailableException(
                            "the operation had no effect because transactions kept locking keys in its range: "
                                    + failure.getMessage());
        }

        private void reserve(boolean active, long untilNanos, Runnable then, Consumer<ElastickvException> otherwise) {
            RangeCommand command = new RangeCommand.Reserve(slot, keys, reservationId, active);
            requests.write(slot, command, Router.ALWAYS_ADMITTED, untilNanos, new Completion<>() {
                @Override
                public void success(CommandResult result) {
                    then.run();
                }

                @Override
                public void failure(ElastickvException failure) {
                    otherwise.accept(failure);
                }
            });
        }

        /** A failure is ignored, because the reservation also expires. */
        private void release() {
            if (attempts > ATTEMPTS_WITHOUT_RESERVATION) {
                reserve(false, requests.scheduler().nanoTime() + RELEASE_NANOS, () -> {}, failure -> {});
            }
        }

        @Override
        public void success(R result) {
            release();
            completion.success(result);
        }

        @Override
        public void failure(ElastickvException failure) {
            release();
            completion.failure(failure);
        }
    }
}
