package io.elastickv.redis.internal.command.pipeline;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.api.MultiGetResult;
import io.elastickv.api.VersionedValue;
import io.elastickv.redis.internal.command.Call;
import io.elastickv.redis.internal.command.Strings;
import io.elastickv.redis.internal.memory.WorkMemory;
import io.elastickv.redis.internal.resp.Reply;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Answers consecutive {@code GET} commands of a connection as if they had run one after another, but reads their keys
 * in parallel. Thread-safe.
 *
 * <p>The answer to a {@code GET} must not be older than the answer to the preceding {@code GET}, but a parallel read
 * may see each key at a different moment. This class therefore looks for keys that have not changed since the read
 * began, because the values of those keys all belong to one moment: the beginning of the read. A key counts as
 * unchanged if its version is old enough (see {@link SeenVersions}), or if the previous read gave the same result.
 *
 * <p>For example, suppose that a connection asks for the keys A, B, C and D, and that only C may have changed since the
 * read began. A, B and C are answered with the values from this read. The read may have seen D earlier than C, so D is
 * read again.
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

        private final int[] slots;

        /** For each command, the highest version of the key's slot that was known when the current read began. */
        private final long[] oldVersions;

        private int answered;

        private Run(List<? extends Call> calls) {
            this.calls = calls;
            this.keys = new ArrayList<>(calls.size());
            this.values = new VersionedValue[calls.size()];
            this.slots = new int[calls.size()];
            this.oldVersions = new long[calls.size()];
            for (int i = 0; i < slots.length; i++) {
                keys.add(calls.get(i).key(1));
                slots[i] = KeySlot.of(keys.get(i));
            }
        }
    }

    /** With a few reads in flight, the node can answer one read while the adapter prepares the next. */
    private static final int MAX_RUNNING_READS = 3;

    private final AsyncKeyValueStore store;
    private final BooleanSupplier versionsAscend;
    private final SeenVersions seen = new SeenVersions();
    private final SharedRounds<Run, MultiGetResult> rounds;

    /**
     * @param versionsAscend whether the versions of the keys in one slot can be compared. An application's own
     *     implementation of the store promises ascending versions only for each key.
     */
    OrderedGets(AsyncKeyValueStore store, BooleanSupplier versionsAscend, ScheduledExecutorService executor) {
        this.store = store;
        this.versionsAscend = versionsAscend;
        this.rounds = new SharedRounds<>(this, MAX_RUNNING_READS, executor);
    }

    void run(List<? extends Call> calls) {
        rounds.submit(new Run(calls), calls.size(), 0);
    }

    @Override
    public CompletableFuture<MultiGetResult> start(List<Run> runs) {
        List<Bytes> keys = new ArrayList<>();
        boolean comparable = versionsAscend.getAsBoolean();
        for (Run run : runs) {
            for (int i = run.answered; i < run.slots.length; i++) {
                keys.add(run.keys.get(i));
                run.oldVersions[i] = comparable ? seen.in(run.slots[i]) : -1;
            }
        }
        // The read never waits for memory. If the values do not fit, the read fails and each command runs separately.
        return WorkMemory.HEAP.start(Long.MAX_VALUE, Duration.ZERO, memory -> memory.during(() -> store.getAll(keys)));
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
                inOrder = result.atomic()
                        || (value != null && value.version() <= run.oldVersions[i])
                        || (!firstRead && Objects.equals(value, run.values[i]));
            }
            run.values[i] = value;
            if (value != null) {
                seen.record(run.slots[i], value.version());
            }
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
