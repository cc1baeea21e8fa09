package io.elastickv.redis.internal.command.pipeline;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.Bytes;
import io.elastickv.embedded.internal.collection.EvictionMarks;
import io.elastickv.redis.internal.command.Call;
import io.elastickv.redis.internal.command.Strings;
import io.elastickv.redis.internal.resp.Replies;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;

/**
 * Writes consecutive {@code SET} commands without options in order. Thread-safe.
 *
 * <p>The pipelined {@code SET} commands of all connections go into one shared transaction that reads nothing. Other
 * clients see all writes of the transaction at once, and so never see a later write without an earlier one.
 */
final class OrderedSets implements SharedRounds.Operation<OrderedSets.Run, Boolean> {

    /** The consecutive commands of one connection, with the key and the value of each command. */
    record Run(List<? extends Call> calls, List<Bytes> keys, List<Bytes> values) {}

    private final AsyncKeyValueStore store;
    private final SharedRounds<Run, Boolean> rounds;

    OrderedSets(AsyncKeyValueStore store, ScheduledExecutorService executor) {
        this.store = store;
        // Only one commit runs at a time, because concurrent commits would compete for the locks on their keys.
        this.rounds = new SharedRounds<>(this, 1, executor);
    }

    void run(List<? extends Call> calls) {
        List<Bytes> keys = new ArrayList<>(calls.size());
        List<Bytes> values = new ArrayList<>(calls.size());
        long bytes = 0;
        for (Call call : calls) {
            Bytes key = call.key(1);
            keys.add(key);
            values.add(Strings.stored(key, call.raw(2)));
            bytes += (long) key.length() + call.raw(2).length;
        }
        rounds.submit(new Run(calls, keys, values), calls.size(), bytes);
    }

    @Override
    public CompletableFuture<Boolean> start(List<Run> runs) {
        int minMarkedBytes = runs.get(0).calls.get(0).runner().eviction().minMarkedBytes();
        return store.transact(transaction -> {
            EvictionMarks.markWrites(transaction, minMarkedBytes);
            for (Run run : runs) {
                for (int i = 0; i < run.keys.size(); i++) {
                    transaction.put(run.keys.get(i), run.values.get(i));
                }
            }
            return true;
        });
    }

    @Override
    public void succeeded(Run run, Boolean committed) {
        run.calls.forEach(call -> call.reply(Replies.OK));
    }

    @Override
    public void failed(Run run, Throwable failure) {
        CommandUnits.failed(run.calls, failure);
    }
}
