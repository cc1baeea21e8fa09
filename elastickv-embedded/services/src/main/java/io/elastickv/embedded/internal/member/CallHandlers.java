package io.elastickv.embedded.internal.member;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.CodecException;
import io.elastickv.api.MemberCall;
import io.elastickv.api.Watch;
import io.elastickv.embedded.internal.client.Decoding;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.common.OncePerInterval;
import io.elastickv.embedded.internal.heap.HeapAccount;
import io.elastickv.embedded.internal.heap.HeapUse;
import io.elastickv.embedded.internal.member.MemberReply.Status;
import io.elastickv.embedded.internal.routing.Scheduler;
import io.elastickv.embedded.internal.routing.leader.MemoryLimits;
import io.elastickv.embedded.internal.shared.TraceHeaders;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs this node's handlers. Each handler has its own queue and its own limit on threads, so a handler that hangs does
 * not block the others. The same holds for each {@linkplain CallDepth depth} of the calls to one handler. Thread-safe.
 */
final class CallHandlers {
    private static final Logger LOG = LoggerFactory.getLogger(CallHandlers.class);
    private static final int MAX_RUNNING = 32;
    private static final int MAX_WAITING = 4_096;
    private static final int MAX_DESCRIPTION_LENGTH = 1_000;

    private static final class Invocation {
        final Bytes argument;
        final Map<String, String> headers;
        final Function<MemberReply, CompletableFuture<Boolean>> sender;
        final int size;
        final int depth;
        final long timeoutNanos;
        final CompletableFuture<Boolean> ended = new CompletableFuture<>();

        Invocation(MemberRequest request, Function<MemberReply, CompletableFuture<Boolean>> sender) {
            this.argument = request.body();
            this.headers = CallDepth.removeFrom(request.headers());
            this.depth = CallDepth.of(request.headers());
            this.timeoutNanos = request.timeoutNanos();
            this.sender = sender;
            this.size = argument.length() + TraceHeaders.length(headers);
        }
    }

    /** A handler at one depth. The lock of the enclosing object guards the queue and the counts. */
    private static final class Handler {
        final Function<Bytes, CompletableFuture<MemberReply>> body;
        final Set<Invocation> waiting = new LinkedHashSet<>();
        int running;

        /** The number of calls that wait for the future that the application has returned. */
        int suspended;

        Handler(Function<Bytes, CompletableFuture<MemberReply>> body) {
            this.body = body;
        }
    }

    private final Scheduler scheduler;
    private final Executor threads;
    private final Map<String, List<Handler>> handlers = new ConcurrentHashMap<>();
    private final OncePerInterval warnings = new OncePerInterval(Duration.ofSeconds(10));

    @GuardedBy("this")
    private final Map<Invocation, Handler> accepted = new LinkedHashMap<>();

    private final HeapAccount waitingBytes = HeapAccount.open(HeapUse.REQUESTS, MemoryLimits.HERE.forwardedBytes());

    @GuardedBy("this")
    private boolean closed;

    CallHandlers(Scheduler scheduler, Executor threads) {
        this.scheduler = scheduler;
        this.threads = threads;
    }

    <A, R> Watch.Registration register(
            String name,
            Codec<A> arguments,
            Codec<R> results,
            Function<? super A, ? extends CompletionStage<? extends R>> function) {
        Function<Bytes, CompletableFuture<MemberReply>> body = bytes -> {
            A argument;
            try {
                argument = Decoding.decode(arguments, bytes, () -> "the argument");
            } catch (CodecException e) {
                return CompletableFuture.completedFuture(failure(Status.UNREADABLE, String.valueOf(e.getMessage())));
            }
            return CompletableFuture.completedFuture(argument)
                    .thenCompose(value -> Objects.requireNonNull(function.apply(value), "the future is null")
                            .thenApply(result -> success(results, result)))
                    .exceptionally(thrown -> failure(name, Futures.cause(thrown)));
        };
        List<Handler> byDepth =
                Stream.generate(() -> new Handler(body)).limit(CallDepth.LEVELS).toList();
        handlers.put(name, byDepth);
        return () -> handlers.remove(name, byDepth);
    }

    private static <R> MemberReply success(Codec<R> results, @Nullable R result) {
        Bytes bytes = results.encode(Objects.requireNonNull(result, "the result is null"));
        return bytes.length() <= MemberCall.MAX_BYTES
                ? new MemberReply(Status.OK, bytes)
                : failure(Status.HANDLER_FAILED, describeExcess("result", bytes));
    }

    private MemberReply failure(String name, Throwable thrown) {
        if (warnings.tryAcquire(scheduler.nanoTime())) {
            LOG.warn("The handler of the member call \"{}\" threw an exception", name, thrown);
        }
        return failure(Status.HANDLER_FAILED, thrown.toString());
    }

    static String describeExcess(String subject, Bytes bytes) {
        return "the " + subject + " has " + bytes.length() + " bytes, but may have at most " + MemberCall.MAX_BYTES;
    }

    private static MemberReply failure(Status status, String text) {
        return new MemberReply(status, Bytes.utf8(text.substring(0, Math.min(text.length(), MAX_DESCRIPTION_LENGTH))));
    }

    /** Runs or refuses a call. The future completes when the sender has finished with the reply. */
    CompletableFuture<Boolean> run(MemberRequest request, Function<MemberReply, CompletableFuture<Boolean>> sender) {
        List<Handler> byDepth = handlers.get(request.handler());
        if (byDepth == null) {
            return sender.apply(Status.NO_HANDLER.reply());
        }
        Invocation call = new Invocation(request, sender);
        Handler handler = byDepth.get(call.depth);
        Status refusal = null;
        boolean waits;
        synchronized (this) {
            waits = handler.running == MAX_RUNNING;
            boolean isFull = handler.waiting.size() + handler.suspended >= MAX_WAITING
                    || waitingBytes.bytes() >= waitingBytes.limit();
            if (closed) {
                refusal = Status.GONE;
            } else if (isFull && (waits || handler.suspended > 0)) {
                refusal = Status.BUSY;
            } else if (!waits) {
                handler.running++;
            } else {
                handler.waiting.add(call);
                waitingBytes.add(call.size);
            }
            accepted.put(call, handler);
        }
        if (refusal != null) {
            finish(call, refusal.reply());
        } else if (waits) {
            // Give up a little before the caller does, so that the caller learns that the handler has not run.
            Runnable cancel =
                    scheduler.after(request.timeoutNanos() / 10 * 9, () -> refuse(handler, call, Status.BUSY));
            Futures.ignore(call.ended.thenRun(cancel), "cancelling a timer");
        } else {
            start(handler, call);
        }
        return call.ended;
    }

    private void start(Handler handler, Invocation first) {
        try {
            threads.execute(() -> work(handler, first));
        } catch (RuntimeException | Error e) { // No thread could be started.
            for (Invocation call = first; call != null; call = next(handler)) {
                finish(call, Status.BUSY.reply());
            }
        }
    }

    private void work(Handler handler, Invocation first) {
        for (Invocation call = first; call != null; call = next(handler)) {
            CompletableFuture<MemberReply> reply = invoke(handler, call);
            if (!reply.isDone()) {
                suspend(handler, call, reply);
                continue;
            }
            finish(call, reply.join());
            if (!call.ended.isDone()) {
                // The handler must not produce results faster than the network takes them.
                Futures.ignore(
                        call.ended.thenRun(
                                () -> Optional.ofNullable(next(handler)).ifPresent(later -> start(handler, later))),
                        "resuming a handler");
                return;
            }
        }
    }

    /** Replies when the application's future completes, or at the timeout, which frees the call's place. */
    private void suspend(Handler handler, Invocation call, CompletableFuture<MemberReply> reply) {
        countSuspended(handler, call, 1);
        Runnable cancel = scheduler.after(call.timeoutNanos, () -> reply.complete(Status.NO_ANSWER.reply()));
        Futures.ignore(
                reply.thenAccept(outcome -> {
                    cancel.run();
                    countSuspended(handler, call, -1);
                    finish(call, outcome);
                }),
                "ending a call");
    }

    private synchronized void countSuspended(Handler handler, Invocation call, int change) {
        handler.suspended += change;
        waitingBytes.add((long) change * call.size);
    }

    /** Returns a future that never fails. */
    private static CompletableFuture<MemberReply> invoke(Handler handler, Invocation call) {
        int previousDepth = CallDepth.swap(call.depth + 1);
        Map<String, String> previous = TraceHeaders.swap(call.headers);
        try {
            // Even describing the application's exception can fail.
            return Futures.guarded(() -> handler.body.apply(call.argument))
                    .exceptionally(e -> failure(
                            Status.HANDLER_FAILED, Futures.cause(e).getClass().getName()));
        } finally {
            CallDepth.swap(previousDepth);
            TraceHeaders.swap(previous);
            Thread.interrupted(); // An interrupt that the handler leaves must not affect the reply or the next call.
        }
    }

    private synchronized @Nullable Invocation next(Handler handler) {
        if (handler.waiting.isEmpty()) {
            handler.running--;
            return null;
        }
        Invocation call = handler.waiting.iterator().next();
        dequeue(handler, call);
        return call;
    }

    private synchronized boolean dequeue(Handler handler, Invocation call) {
        boolean waited = handler.waiting.remove(call);
        waitingBytes.add(waited ? -call.size : 0);
        return waited;
    }

    private void refuse(Handler handler, Invocation call, Status status) {
        if (dequeue(handler, call)) {
            finish(call, status.reply());
        }
    }

    private void finish(Invocation call, MemberReply reply) {
        Futures.ignore(
                call.sender.apply(reply).thenRun(() -> {
                    synchronized (this) {
                        accepted.remove(call);
                    }
                    call.ended.complete(true);
                }),
                "sending a result");
    }

    /** Refuses the waiting calls and all later ones. The future completes when the running calls have ended. */
    CompletableFuture<?> close() {
        Map<Invocation, Handler> unfinished;
        synchronized (this) {
            closed = true;
            unfinished = new LinkedHashMap<>(accepted);
        }
        unfinished.forEach((call, handler) -> refuse(handler, call, Status.GONE));
        return Futures.all(unfinished.keySet().stream().map(call -> call.ended));
    }
}
