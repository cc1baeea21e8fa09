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
import io.elastickv.embedded.internal.routing.MemoryLimits;
import io.elastickv.embedded.internal.routing.Scheduler;
import io.elastickv.embedded.internal.shared.TraceHeaders;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs this node's handlers. Each handler has its own queue and its own limit on threads, so a handler that hangs does
 * not block the others. Thread-safe.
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
        final CompletableFuture<Boolean> ended = new CompletableFuture<>();

        Invocation(MemberRequest request, Function<MemberReply, CompletableFuture<Boolean>> sender) {
            this.argument = request.body();
            this.headers = request.headers();
            this.sender = sender;
            this.size = argument.length() + TraceHeaders.length(headers);
        }
    }

    /** The lock of the enclosing object guards the queue and the count. */
    private static final class Handler {
        final Function<Bytes, MemberReply> body;
        final Set<Invocation> waiting = new LinkedHashSet<>();
        int running;

        Handler(Function<Bytes, MemberReply> body) {
            this.body = body;
        }
    }

    private final Scheduler scheduler;
    private final Executor threads;
    private final Map<String, Handler> handlers = new ConcurrentHashMap<>();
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
            String name, Codec<A> arguments, Codec<R> results, Function<? super A, ? extends R> function) {
        Handler handler = new Handler(bytes -> {
            A argument;
            try {
                argument = Decoding.decode(arguments, bytes, () -> "the argument");
            } catch (CodecException e) {
                return failure(Status.UNREADABLE, String.valueOf(e.getMessage()));
            }
            try {
                Bytes result = results.encode(Objects.requireNonNull(function.apply(argument), "the result is null"));
                return result.length() <= MemberCall.MAX_BYTES
                        ? new MemberReply(Status.OK, result)
                        : failure(Status.HANDLER_FAILED, describeExcess("result", result));
            } catch (Throwable e) {
                if (warnings.tryAcquire(scheduler.nanoTime())) {
                    LOG.warn("The handler of the member call \"{}\" threw an exception", name, e);
                }
                return failure(Status.HANDLER_FAILED, e.toString());
            }
        });
        handlers.put(name, handler);
        return () -> handlers.remove(name, handler);
    }

    static String describeExcess(String subject, Bytes bytes) {
        return "the " + subject + " has " + bytes.length() + " bytes, but may have at most " + MemberCall.MAX_BYTES;
    }

    private static MemberReply failure(Status status, String text) {
        return new MemberReply(status, Bytes.utf8(text.substring(0, Math.min(text.length(), MAX_DESCRIPTION_LENGTH))));
    }

    /** Runs or refuses a call. The future completes when the sender has finished with the reply. */
    CompletableFuture<Boolean> run(MemberRequest request, Function<MemberReply, CompletableFuture<Boolean>> sender) {
        Handler handler = handlers.get(request.handler());
        if (handler == null) {
            return sender.apply(Status.NO_HANDLER.reply());
        }
        Invocation call = new Invocation(request, sender);
        Status refusal = null;
        boolean waits;
        synchronized (this) {
            waits = handler.running == MAX_RUNNING;
            if (closed) {
                refusal = Status.GONE;
            } else if (!waits) {
                handler.running++;
            } else if (handler.waiting.size() < MAX_WAITING && waitingBytes.bytes() < waitingBytes.limit()) {
                handler.waiting.add(call);
                waitingBytes.add(call.size);
            } else {
                refusal = Status.BUSY;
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
            finish(call, invoke(handler, call));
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

    private static MemberReply invoke(Handler handler, Invocation call) {
        Map<String, String> previous = TraceHeaders.swap(call.headers);
        try {
            return handler.body.apply(call.argument);
        } catch (Throwable e) { // Even describing the application's exception can fail.
            return failure(Status.HANDLER_FAILED, e.getClass().getName());
        } finally {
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
