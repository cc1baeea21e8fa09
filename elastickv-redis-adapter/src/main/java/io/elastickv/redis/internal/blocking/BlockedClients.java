package io.elastickv.redis.internal.blocking;

import io.elastickv.api.Bytes;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.common.Backoff;
import io.elastickv.redis.internal.command.ErrorReplies;
import io.elastickv.redis.internal.command.Futures;
import io.elastickv.redis.internal.resp.Replies;
import io.elastickv.redis.internal.resp.Reply;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the blocking commands of one adapter waiting until their keys have data. Thread-safe.
 *
 * <p>A blocking command, such as {@code BLPOP}, first runs once at the leader. If the command finds no data, the leader
 * returns the current version of each key, and the command joins a queue of waiting commands ({@link WaitLine}) for
 * each key. If a key had no data for the command at version 7, for example, its queue waits until the key's version is
 * no longer 7. Because versions are compared, the queue also notices a write that happens after the command ran but
 * before the waiting began.
 *
 * <p>When a key changes, only the first command in the queue of commands that wait for the key runs again. If that
 * command gets data, the next command runs, and so on. As soon as a command finds no data, the whole queue waits for
 * the next change. Pushing one element therefore runs at most two waiting commands on a node, regardless of the number
 * of waiting clients.
 *
 * <p>Only the single thread of the executor changes the state.
 */
public final class BlockedClients {

    /** The source of notifications about changed keys. */
    @FunctionalInterface
    public interface Changes {
        /** Returns a future that completes when the key's version differs from the given one. 0 means no key. */
        CompletableFuture<Void> await(Bytes key, long version);
    }

    /** The result of a command whose client has left. Nothing is sent, and the connection must be closed. */
    public static final Reply ABANDONED = Replies.NONE;

    private static final Logger LOG = LoggerFactory.getLogger(BlockedClients.class);

    private final ScheduledExecutorService executor;
    private final Changes changes;
    private final Map<Long, Waiter> byClient = new HashMap<>();
    private final Map<WaitLine.Id, WaitLine> lines = new ConcurrentHashMap<>();
    private final AtomicInteger blocked = new AtomicInteger();
    private final AtomicInteger blockedWithTimeout = new AtomicInteger();
    private long arrivals;
    private volatile boolean closed;

    /** Creates an instance that keeps its state on {@code executor}, which must have a single thread. */
    public BlockedClients(ScheduledExecutorService executor, Changes changes) {
        this.executor = executor;
        this.changes = changes;
    }

    /** Returns the number of clients that are waiting. */
    public int count() {
        return blocked.get();
    }

    /** Returns the number of clients that are waiting with a timeout. */
    public int countWithTimeout() {
        return blockedWithTimeout.get();
    }

    /** Runs a command, and repeats the command after changes of its keys until it has a reply. */
    public void submit(BlockingRequest request) {
        if (closed || awakeLineOf(request) != null) {
            execute(() -> admit(new Waiter(request, arrivals++)));
            return;
        }
        // The calling thread starts the first attempt, so that commands that arrive later cannot overtake the attempt.
        CompletableFuture<Reply> first = start(() -> request.attempt(null, null));
        execute(() -> {
            Waiter waiter = new Waiter(request, arrivals++);
            byClient.put(request.clientId(), waiter);
            follow(waiter, null, first);
            if (closed) {
                end(waiter, ABANDONED);
            }
        });
    }

    /** Abandons the waiting command of a client that has closed its side of the connection, if there is one. */
    public void hangUp(long clientId) {
        execute(() -> {
            Waiter waiter = byClient.get(clientId);
            if (waiter != null) {
                end(waiter, ABANDONED);
            }
        });
    }

    /**
     * Ends the wait of a client, for {@code CLIENT UNBLOCK}. If the client's blocking command is still checking its
     * keys for the first time, this method awaits the outcome. The client is then unblocked only if the command found
     * no data and began to wait.
     *
     * @param error the reply for the client, or null to reply as if the timeout had expired
     * @return a future that tells whether the client was waiting and was ended by this call
     */
    public CompletableFuture<Boolean> unblock(long clientId, @Nullable Reply error) {
        return onExecutor(() -> {
            Waiter waiter = byClient.get(clientId);
            return waiter == null
                    ? CompletableFuture.completedFuture(false)
                    : waiter.blockedOrEnded.thenCompose(known -> unblock(waiter, error));
        });
    }

    private CompletableFuture<Boolean> unblock(Waiter waiter, @Nullable Reply error) {
        if (waiter.onTimeout == null || waiter.ending != null || waiter.outcome.isDone()) {
            return CompletableFuture.completedFuture(false);
        }
        Reply reply = error != null ? error : waiter.onTimeout;
        end(waiter, reply);
        return waiter.outcome.thenApply(reply::equals);
    }

    /**
     * Abandons all waiting commands. A command that is trying to pop an element right now may already have removed the
     * element, and must still be able to send it to the client. The returned future therefore completes only when all
     * such attempts have ended, or after {@code patience} at the latest.
     */
    public CompletableFuture<Void> close(Duration patience) {
        return onExecutor(() -> {
            closed = true;
            List<Waiter> all = new ArrayList<>(byClient.values());
            all.forEach(waiter -> end(waiter, ABANDONED));
            CompletableFuture<Void> idle = CompletableFuture.allOf(
                    all.stream().map(waiter -> waiter.outcome).toArray(CompletableFuture<?>[]::new));
            Future<?> timer = executor.schedule(() -> idle.complete(null), patience.toNanos(), TimeUnit.NANOSECONDS);
            return idle.thenRun(() -> timer.cancel(false));
        });
    }

    private void admit(Waiter waiter) {
        BlockingRequest request = waiter.request;
        byClient.put(request.clientId(), waiter);
        if (closed) {
            finish(waiter, ABANDONED);
            return;
        }
        WaitLine awake = awakeLineOf(request);
        if (awake != null) {
            awake.newcomers.add(waiter);
        } else {
            attempt(waiter, null);
        }
    }

    /** Returns a line that is awake and that the command would join, or null. May be called from any thread. */
    private @Nullable WaitLine awakeLineOf(BlockingRequest request) {
        for (Bytes key : request.keys()) {
            WaitLine line = lines.get(new WaitLine.Id(key, request.demand()));
            if (line != null && line.isAwake()) {
                return line;
            }
        }
        return null;
    }

    /** Runs the command once. {@code woken} is the line whose turn it is, or null for the first attempt. */
    private void attempt(Waiter waiter, @Nullable WaitLine woken) {
        Bytes wokenBy = woken == null ? null : woken.id.key();
        follow(waiter, woken, start(() -> waiter.request.attempt(waiter.retryArguments, wokenBy)));
    }

    /** Marks an attempt as in flight, and handles the attempt's result when it arrives. */
    private void follow(Waiter waiter, @Nullable WaitLine woken, CompletableFuture<Reply> attempt) {
        waiter.attempting = true;
        whenDone(attempt, (reply, failure) -> {
            waiter.attempting = false;
            if (failure != null) {
                failed(waiter, woken, failure);
            } else if (reply instanceof Reply.Blocked empty) {
                foundNothing(waiter, woken, empty);
            } else {
                finish(waiter, Objects.requireNonNull(reply));
            }
        });
    }

    private void foundNothing(Waiter waiter, @Nullable WaitLine woken, Reply.Blocked result) {
        if (result.retryArguments() != null) {
            waiter.retryArguments = result.retryArguments();
        }
        if (woken == null) {
            block(waiter, result);
        } else {
            woken.failures = 0;
            sleep(woken, result.versions()[result.keys().indexOf(woken.id.key())]);
        }
        continueOrEnd(waiter);
        waiter.blockedOrEnded.complete(null);
    }

    private void block(Waiter waiter, Reply.Blocked result) {
        waiter.onTimeout = result.onTimeout();
        for (int i = 0; i < result.keys().size(); i++) {
            WaitLine.Id id = new WaitLine.Id(result.keys().get(i), waiter.request.demand());
            WaitLine line = lines.get(id);
            // If a line of waiting commands already exists for this key, the new command only joins the line and starts
            // no wait of its own. The line cannot miss new data. A sleeping line wakes up when the key changes from a
            // version that had no data, or after a short pause if the store has failed. In a line that is awake, the
            // first command checks the key now or soon.
            if (line == null) {
                line = new WaitLine(id);
                lines.put(id, line);
                sleep(line, result.versions()[i]);
            }
            if (line.waiters.add(waiter)) {
                waiter.lines.add(line);
            }
        }
        if (result.timeoutMillis() > 0) {
            waiter.timer = executor.schedule(
                    () -> end(waiter, result.onTimeout()), result.timeoutMillis(), TimeUnit.MILLISECONDS);
            blockedWithTimeout.incrementAndGet();
        }
        waiter.request.blocked(true);
        blocked.incrementAndGet();
    }

    /**
     * Handles a failure of the store during an attempt to run a blocking command. If the command was already blocked
     * and the failure proves that the attempt had no effect, the command keeps waiting. In all other cases, the client
     * receives an error. In particular, an attempt with an unknown outcome must be reported, because it may have
     * removed an element.
     */
    private void failed(Waiter waiter, @Nullable WaitLine woken, Throwable failure) {
        Throwable cause = ErrorReplies.cause(failure);
        if (woken != null) {
            pause(woken);
        }
        if (woken != null && (cause instanceof UnavailableException || cause instanceof OverloadedException)) {
            continueOrEnd(waiter);
        } else {
            finish(waiter, ErrorReplies.replyTo(cause));
        }
    }

    private void continueOrEnd(Waiter waiter) {
        if (waiter.ending != null) {
            finish(waiter, waiter.ending);
        } else if (waiter.request.hungUp()) {
            finish(waiter, ABANDONED);
        } else {
            List.copyOf(waiter.lines).forEach(this::serve);
        }
    }

    /** Puts a line to sleep until the line's key no longer has the given version. */
    @SuppressWarnings("ReferenceEquality")
    private void sleep(WaitLine line, long version) {
        line.cancelWakeUp();
        CompletableFuture<Void> change = start(() -> changes.await(line.id.key(), version));
        line.wakeUp = change;
        whenDone(change, (_, failure) -> {
            if (line.wakeUp != change) {
                return;
            }
            if (failure != null) {
                pause(line);
            } else {
                wake(line);
            }
        });
        admitNewcomers(line);
    }

    /** Puts a line to sleep for a short time after a failure of the store. */
    private void pause(WaitLine line) {
        line.cancelWakeUp();
        long nanos = Backoff.RESEND.nanos(line.failures);
        line.failures++;
        line.wakeUp = executor.schedule(() -> wake(line), nanos, TimeUnit.NANOSECONDS);
        admitNewcomers(line);
    }

    private void wake(WaitLine line) {
        line.wakeUp = null;
        serve(line);
    }

    /** Starts an attempt for the first command of a line that is awake, and removes a line that has become empty. */
    private void serve(WaitLine line) {
        if (line.waiters.isEmpty()) {
            line.cancelWakeUp();
            lines.remove(line.id, line);
            admitNewcomers(line);
            return;
        }
        Waiter first = line.waiters.first();
        // Do not run the first waiting command if it is already trying to get data from another of its keys, or if its
        // client has disconnected. The commands behind it do not get stuck, because serve() is called again in both
        // cases: when the running attempt ends, or when hangUp() removes the disconnected client's command.
        if (line.isAwake() && !first.attempting && !closed && !first.request.hungUp()) {
            attempt(first, line);
        }
    }

    private void admitNewcomers(WaitLine line) {
        List<Waiter> newcomers = List.copyOf(line.newcomers);
        line.newcomers.clear();
        for (Waiter newcomer : newcomers) {
            if (!newcomer.outcome.isDone() && !closed) {
                attempt(newcomer, null);
            }
        }
    }

    /** Ends a command with the given reply, unless an attempt that is in flight returns data. */
    private void end(Waiter waiter, Reply reply) {
        if (!waiter.attempting) {
            finish(waiter, reply);
        } else if (waiter.ending == null) {
            waiter.ending = reply;
        }
    }

    private void finish(Waiter waiter, Reply reply) {
        if (!byClient.remove(waiter.request.clientId(), waiter)) {
            return;
        }
        if (waiter.timer != null) {
            waiter.timer.cancel(false);
            blockedWithTimeout.decrementAndGet();
        }
        if (waiter.onTimeout != null) {
            waiter.request.blocked(false);
            blocked.decrementAndGet();
        }
        waiter.request.reply(reply);
        waiter.outcome.complete(reply);
        waiter.lines.forEach(line -> line.waiters.remove(waiter));
        waiter.lines.forEach(this::serve);
        waiter.blockedOrEnded.complete(null);
    }

    /** Passes the result or the failure of an operation to {@code callback} on the executor. */
    private <T> void whenDone(CompletableFuture<T> operation, BiConsumer<@Nullable T, @Nullable Throwable> callback) {
        Futures.whenDone(operation, (value, failure) -> execute(() -> callback.accept(value, failure)));
    }

    private static <T> CompletableFuture<T> start(Supplier<CompletableFuture<T>> operation) {
        try {
            return operation.get();
        } catch (RuntimeException failure) {
            return CompletableFuture.failedFuture(failure);
        }
    }

    private <T> CompletableFuture<T> onExecutor(Supplier<CompletableFuture<T>> operation) {
        return CompletableFuture.completedFuture(operation).thenComposeAsync(Supplier::get, this::execute);
    }

    private void execute(Runnable task) {
        try {
            executor.execute(task);
        } catch (RejectedExecutionException e) {
            LOG.debug("Ignored an event for a blocked Redis client, because the Redis adapter is closed");
        }
    }
}
