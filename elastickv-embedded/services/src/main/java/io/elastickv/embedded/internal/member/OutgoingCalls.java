package io.elastickv.embedded.internal.member;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.api.Bytes;
import io.elastickv.api.ClusterMember;
import io.elastickv.api.Codec;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.MemberCall;
import io.elastickv.api.OutcomeUnknownException;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.client.Decoding;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.client.call.ApiMapping;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.member.MemberReply.Status;
import io.elastickv.embedded.internal.shared.TraceHeaders;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Sends this node's calls, limits their number, and ends them when their member leaves. Thread-safe. */
final class OutgoingCalls {
    private static final int MAX_PENDING = 16_384;
    private static final Duration RETRY_AFTER = Duration.ofMillis(100);

    private record Pending(ClusterMember member, CompletableFuture<MemberReply> reply) {}

    private final MemberLinks links;

    @GuardedBy("this")
    private final Set<Pending> pending = new LinkedHashSet<>();

    @GuardedBy("this")
    private MemberTable table = MemberTable.EMPTY;

    OutgoingCalls(MemberLinks links) {
        this.links = links;
    }

    /** Calls a handler with the timeout of {@code caller}, whose executor decodes the result. */
    <R> CompletableFuture<R> call(Store caller, ClusterMember member, String name, Bytes argument, Codec<R> results) {
        Supplier<String> subject = () -> "call \"" + name + "\" on member " + member.name() + ": ";
        Pending call = new Pending(member, new CompletableFuture<>());
        synchronized (this) {
            if (caller.hasEnded()) {
                throw new UnavailableException(subject.get() + "this node is closed or has stopped serving");
            } else if (argument.length() > MemberCall.MAX_BYTES) {
                throw ApiMapping.invalid(subject.get() + CallHandlers.describeExcess("argument", argument));
            } else if (table.hasLeft(member)) {
                throw failure(subject.get(), Status.GONE.reply());
            } else if (pending.size() >= MAX_PENDING) {
                throw failure(subject.get(), Status.BUSY.reply());
            }
            pending.add(call);
        }
        int depth = CallDepth.current();
        MemberRequest request = new MemberRequest(
                MemberRequest.Kind.CALL,
                member.name(),
                member.id(),
                caller.timeout().toNanos(),
                name,
                CallDepth.addTo(TraceHeaders.current(), depth),
                argument);
        Futures.consume(
                Futures.guarded(() -> links.send(request)),
                call.reply::complete,
                failure -> call.reply.complete(Status.NO_ANSWER.reply()));
        CompletableFuture<R> result = new CompletableFuture<>();
        Futures.ignore(
                call.reply.thenAcceptAsync(
                        reply -> {
                            synchronized (this) {
                                pending.remove(call);
                            }
                            // A handler may be waiting for a further call that a dependent stage makes.
                            int ownDepth = CallDepth.swap(depth);
                            try {
                                if (reply.status() != Status.OK) {
                                    throw failure(subject.get(), reply);
                                }
                                result.complete(
                                        Decoding.decode(results, reply.body(), () -> subject.get() + "the result"));
                            } catch (RuntimeException e) {
                                result.completeExceptionally(e);
                            } finally {
                                CallDepth.swap(ownDepth);
                            }
                        },
                        caller::callback),
                "completing a call");
        return result;
    }

    void tableChanged(MemberTable now) {
        List<Pending> ended;
        synchronized (this) {
            List<ClusterMember> left = new ArrayList<>(table.members());
            left.removeAll(now.members());
            table = now;
            ended = pending.stream().filter(call -> left.contains(call.member)).toList();
        }
        ended.forEach(call -> call.reply.complete(Status.NO_ANSWER.reply()));
    }

    private static RuntimeException failure(String subject, MemberReply reply) {
        return switch (reply.status()) {
            case GONE -> new UnavailableException(subject + "the member has left; get the current list of members");
            case UNREACHABLE -> new UnavailableException(subject + "the member is not reachable");
            case BUSY -> new OverloadedException(subject + "too many calls are in progress; retry later", RETRY_AFTER);
            case NO_HANDLER ->
                new InvalidRequestException(
                        InvalidRequestException.Reason.UNSUPPORTED,
                        subject + "the member has no handler with this name; register one there with handle()");
            case UNREADABLE -> ApiMapping.invalid(subject + reply.body().toUtf8());
            case HANDLER_FAILED ->
                new MemberCall.HandlerException(
                        subject + "the handler failed: " + reply.body().toUtf8());
            case NO_ANSWER ->
                new OutcomeUnknownException(subject
                        + "no result arrived before the timeout or a network failure; the handler may have run");
            case OK -> throw new IllegalArgumentException("the call has not failed");
        };
    }
}
