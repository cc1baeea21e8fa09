package io.elastickv.redis.internal.command;

import io.elastickv.api.AsyncKeyValueStore;
import io.elastickv.api.Bytes;
import io.elastickv.redis.internal.resp.Replies;
import io.elastickv.redis.internal.resp.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Writes consecutive {@code SET} commands without options in order. Thread-safe.
 *
 * <p>The way in which pipelined {@code SET} commands are written depends on how many connections are sending them. If
 * there are only a few connections, their commands go into one shared transaction that reads nothing. The transaction
 * saves replication rounds, but needs several times the CPU time of individual puts. If there are many connections,
 * each connection sends individual puts, one after another, because one replication round then carries the puts of many
 * connections anyway.
 */
final class OrderedSets implements SharedRounds.Operation<OrderedSets.Run, Boolean> {

    /** The consecutive commands of one connection, with the key and the value of each command. */
    record Run(List<? extends Call> calls, List<Bytes> keys, List<Bytes> values) {}

    /** If more connections than this are writing, then a further connection uses plain puts. */
    private static final int MAX_SHARING_CONNECTIONS = 20;

    private final AtomicInteger writingConnections = new AtomicInteger();
    private final AsyncKeyValueStore store;
    private final SharedRounds<Run, Boolean> rounds;

    OrderedSets(AsyncKeyValueStore store, ScheduledExecutorService executor) {
        this.store = store;
        this.rounds = new SharedRounds<>(this, executor);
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
        Run run = new Run(calls, keys, values);
        if (writingConnections.incrementAndGet() > MAX_SHARING_CONNECTIONS) {
            putFrom(run, 0);
        } else {
            rounds.submit(run, calls.size(), bytes);
        }
    }

    /** Writes the commands from an index on, one after another. The replies are sent together at the end. */
    private void putFrom(Run run, int index) {
        CompletableFuture<Long> put;
        try {
            put = store.put(run.keys.get(index), run.values.get(index));
        } catch (RuntimeException failure) {
            put = CompletableFuture.failedFuture(failure);
        }
        Futures.whenDone(put, (version, failure) -> {
            if (failure != null) {
                stopAt(run, index, Failures.replyTo(failure));
            } else if (index + 1 < run.calls.size()) {
                putFrom(run, index + 1);
            } else {
                succeeded(run, true);
            }
        });
    }

    private void stopAt(Run run, int index, Reply error) {
        writingConnections.decrementAndGet();
        run.calls.subList(0, index).forEach(call -> call.reply(Replies.OK));
        run.calls.get(index).reply(error);
        Reply refusal = error instanceof Reply.Failure failure ? Failures.refusalAfter(failure) : null;
        run.calls
                .subList(index + 1, run.calls.size())
                .forEach(refusal == null ? Call::runSeparately : call -> call.reply(refusal));
    }

    @Override
    public CompletableFuture<Boolean> start(List<Run> runs) {
        return store.transact(transaction -> {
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
        writingConnections.decrementAndGet();
        run.calls.forEach(call -> call.reply(Replies.OK));
    }

    @Override
    public void failed(Run run, Throwable failure) {
        writingConnections.decrementAndGet();
        CommandUnits.failed(run.calls, failure);
    }
}
