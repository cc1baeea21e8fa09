package io.elastickv.redis.internal.command;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.api.Bytes;
import io.elastickv.embedded.internal.common.BatchTrigger;
import io.elastickv.embedded.internal.common.Batcher;
import io.elastickv.redis.internal.command.leader.LeaderRequest;
import io.elastickv.redis.internal.resp.Reply;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Lets small writes of different connections to the same collection share one request to the leader (ADR 0059).
 * Thread-safe.
 *
 * <p>A write starts at once if no request for its key is running. Otherwise the write waits, and all waiting writes
 * form the next request. That request starts when the running request ends, when the waiting writes reach a size limit,
 * or after a short delay, whichever happens first.
 */
final class SharedWrites {

    /** Sends requests to the leader. */
    interface Sender {
        /** Runs commands on one key atomically. The future completes with the result of {@link Execution#execute()}. */
        CompletableFuture<Reply> send(Bytes key, List<LeaderRequest.Step> steps);
    }

    /**
     * The commands that may share a request. Each command has one key, never blocks, takes little time and has a short
     * reply. The replies must be short because the cluster stores only 16 KiB of a request's result for retries.
     */
    private static final Set<String> COMMANDS = Set.of(
            "hset", "hmset", "hsetnx", "hincrby", "hdel", "lpush", "rpush", "lpushx", "rpushx", "sadd", "srem", "zadd",
            "zincrby", "zrem");

    private static final int MAX_ARGUMENTS = 34;
    private static final int MAX_COMMAND_BYTES = 4096;

    /** The maximum number of commands in a request. */
    static final int MAX_COMMANDS = 128;

    /** The longest time for which a request delays the next request. A request can be stuck on an unavailable shard. */
    private static final Duration MAX_DELAY = Duration.ofMillis(100);

    /**
     * Identifies the writes that may share a request. A full node refuses a whole request if one command can add data,
     * so commands that only remove data are kept apart.
     */
    private record Target(Bytes key, boolean addsData) {}

    private record Write(LeaderRequest.Step step, CompletableFuture<Reply> reply) {}

    /** The writes to one target. An instance retires when its latest request ends and no write is waiting. */
    private final class TargetWrites extends Batcher<Write, List<Write>> {
        private final Target target;

        @GuardedBy("this")
        private boolean retired;

        TargetWrites(Target target) {
            super(1, Overtaking.WHEN_NEXT_IS_DUE, maxDelayNanos, delays, null);
            this.target = target;
        }

        /** Returns the result of {@link #add}, or null if this instance has retired. */
        synchronized @Nullable Runnable tryAdd(Write write) {
            return retired ? null : add(write);
        }

        @Override
        @GuardedBy("this")
        protected boolean isFull() {
            return pending.size() >= MAX_COMMANDS;
        }

        @Override
        @GuardedBy("this")
        protected @Nullable List<Write> takeBatch() {
            if (pending.isEmpty()) {
                retired = true;
                running.remove(target);
                return null;
            }
            List<Write> writes = new ArrayList<>(pending);
            pending.clear();
            return writes;
        }

        @Override
        protected void send(List<Write> writes, Flight flight) {
            Futures.whenDone(request(target.key, writes), (result, failure) -> {
                deliver(target.key, writes, result, failure);
                flight.end(0);
            });
        }
    }

    private final Sender sender;
    private final BatchTrigger.Delays delays;
    private final long maxDelayNanos;

    private final Map<Target, TargetWrites> running = new ConcurrentHashMap<>();

    /** @param timeout the timeout of a request, of which a write waits at most a tenth before its request starts */
    SharedWrites(Sender sender, ScheduledExecutorService timers, Duration timeout) {
        this.sender = sender;
        this.delays = Futures.delaysOn(timers);
        this.maxDelayNanos = Math.min(MAX_DELAY.toNanos(), TimeUnit.NANOSECONDS.convert(timeout) / 10);
    }

    /** Returns whether a command may share a request with the commands of other connections. */
    static boolean accepts(String name, byte[][] arguments) {
        if (arguments.length > MAX_ARGUMENTS || !COMMANDS.contains(name)) {
            return false;
        }
        long bytes = 0;
        for (byte[] argument : arguments) {
            bytes += argument.length;
        }
        return bytes <= MAX_COMMAND_BYTES;
    }

    /** Runs a command for which {@link #accepts} is true, and returns the command's own reply. */
    CompletableFuture<Reply> run(Bytes key, boolean addsData, LeaderRequest.Step step) {
        Target target = new Target(key, addsData);
        Write write = new Write(step, new CompletableFuture<>());
        Runnable start = null;
        while (start == null) {
            start = running.computeIfAbsent(target, TargetWrites::new).tryAdd(write);
        }
        start.run();
        return write.reply;
    }

    private CompletableFuture<Reply> request(Bytes key, List<Write> writes) {
        try {
            return sender.send(key, writes.stream().map(Write::step).toList());
        } catch (RuntimeException failure) {
            return CompletableFuture.failedFuture(failure);
        }
    }

    private void deliver(Bytes key, List<Write> writes, Reply result, @Nullable Throwable failure) {
        if (result instanceof Reply.Array all) {
            for (int i = 0; i < writes.size(); i++) {
                writes.get(i).reply.complete(all.items().get(i));
            }
        } else if (writes.size() > 1 && (failure == null || ErrorReplies.mayConcernOneCommand(failure))) {
            // The request was refused as a whole and had no effect. The cause may concern only one of the commands.
            for (Write write : writes) {
                List<Write> alone = List.of(write);
                Futures.whenDone(request(key, alone), (own, ownFailure) -> deliver(key, alone, own, ownFailure));
            }
        } else if (failure == null) {
            writes.get(0).reply.complete(result);
        } else {
            writes.forEach(write -> write.reply.completeExceptionally(failure));
        }
    }
}
