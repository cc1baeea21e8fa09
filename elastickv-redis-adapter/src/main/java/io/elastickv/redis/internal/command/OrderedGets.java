package io.elastickv.redis.internal.command;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.Bytes;
import io.elastickv.api.MultiGetResult;
import io.elastickv.api.VersionedValue;
import io.elastickv.redis.internal.resp.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import org.jspecify.annotations.Nullable;

/**
 * Answers consecutive {@code GET} commands of a connection as if they had run one after another, but reads their keys
 * in parallel. Thread-safe.
 *
 * <p>The answer to a {@code GET} must not be older than the answer to the preceding {@code GET}, but a parallel read
 * may see each key at a different moment. Unless the store reports that a read was atomic, this class therefore reads
 * the keys a second time. The keys whose versions are the same in both reads all had those versions at one moment: when
 * the first read had ended and the second had not begun.
 *
 * <p>For example, suppose that a connection asks for the keys A, B, C and D, and that only C changes between the two
 * reads. A and B are answered with their unchanged values, and C with its value from the second read. The second read
 * may have seen D earlier than C, so D is read a third time.
 *
 * <p>Each read of the keys answers at least one {@code GET}, so concurrent writers cannot starve a reader. A reader
 * locks nothing.
 */
final class OrderedGets implements SharedRounds.Operation<OrderedGets.Run, MultiGetResult> {

    /** The consecutive commands of one connection. Only one thread at a time uses a run. */
    static final class Run {
        private final List<? extends Call> calls;
        private final List<Bytes> keys;

        /** The result of the latest read for each command. Null stands for a missing key. */
        private final @Nullable VersionedValue[] values;

        private int answered;

        private Run(List<? extends Call> calls) {
            this.calls = calls;
            this.keys = new ArrayList<>(calls.size());
            this.values = new VersionedValue[calls.size()];
            calls.forEach(call -> keys.add(call.key(1)));
        }
    }

    private final AsyncKeyValueStore store;
    private final SharedRounds<Run, MultiGetResult> rounds;

    OrderedGets(AsyncKeyValueStore store, ScheduledExecutorService executor) {
        this.store = store;
        this.rounds = new SharedRounds<>(this, executor);
    }

    void run(List<? extends Call> calls) {
        rounds.submit(new Run(calls), calls.size(), 0);
    }

    @Override
    public CompletableFuture<MultiGetResult> start(List<Run> runs) {
        List<Bytes> keys = new ArrayList<>();
        runs.forEach(run -> keys.addAll(run.keys.subList(run.answered, run.keys.size())));
        return store.getAll(keys);
    }

    @Override
    public void succeeded(Run run, MultiGetResult result) {
        boolean inOrder = true;
        boolean firstRead = run.answered == 0;
        for (int i = run.answered; i < run.values.length; i++) {
            VersionedValue value = result.values().get(run.keys.get(i));
            if (inOrder && Strings.isPaged(run.keys.get(i), value)) {
                run.calls.subList(i, run.values.length).forEach(Call::runSeparately);
                return;
            }
            if (inOrder) {
                answer(run.calls.get(i), run.keys.get(i), value);
                run.answered++;
                inOrder = result.atomic() || (!firstRead && Objects.equals(value, run.values[i]));
            }
            run.values[i] = value;
        }
        if (run.answered < run.values.length) {
            rounds.submit(run, run.values.length - run.answered, 0);
        }
    }

    private static void answer(Call call, Bytes key, @Nullable VersionedValue value) {
        try {
            call.reply(Reply.bulkOrNull(Strings.of(key, Optional.ofNullable(value))));
        } catch (RuntimeException wrongType) {
            call.fail(wrongType);
        }
    }

    @Override
    public void failed(Run run, Throwable failure) {
        run.calls.subList(run.answered, run.values.length).forEach(Call::runSeparately);
    }
}
