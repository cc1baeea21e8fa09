package io.elastickv.embedded.internal.member;

import io.elastickv.api.Bytes;
import io.elastickv.api.ClusterMember;
import io.elastickv.api.ClusterView;
import io.elastickv.api.Codec;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.MemberCall;
import io.elastickv.api.Members;
import io.elastickv.api.OutcomeUnknownException;
import io.elastickv.api.UnavailableException;
import io.elastickv.api.Watch;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.client.Timeouts;
import io.elastickv.embedded.internal.client.call.ApiMapping;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.routing.Router;
import io.elastickv.embedded.internal.routing.leader.MemoryLimits;
import io.elastickv.embedded.internal.transport.Responder;
import io.elastickv.embedded.internal.transport.Rpc;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Implements {@link Members} for one node. Sends and schedules nothing until the list is used. Thread-safe. */
public final class NodeMembers implements Members {
    private static final long CLOSE_STEP_NANOS = 1_000_000_000L;

    /**
     * The parts of the node that this service uses.
     *
     * @param attributes the attributes with which the node starts
     * @param store a store whose futures complete on threads that the application cannot occupy
     */
    public record Host(
            String name,
            boolean storesData,
            Map<String, String> attributes,
            Rpc rpc,
            Router router,
            Supplier<ClusterView> cluster,
            Store store) {}

    private final Host host;
    private final Store store;
    private final Executor listenerThreads;
    private final MemberLinks links;
    private final MemberList list;
    private final CallHandlers handlers;
    private final Replies replies;
    private final OutgoingCalls calls;
    private final List<MemberListener> listeners = new CopyOnWriteArrayList<>();

    /**
     * Creates the service and registers its RPC handler.
     *
     * @param store the store whose executor completes the application's futures
     * @param handlerThreads gives each task its own thread
     */
    public NodeMembers(Host host, Store store, Executor handlerThreads, Executor listenerThreads) {
        this.host = host;
        this.store = store;
        this.listenerThreads = listenerThreads;
        this.links = new MemberLinks(host);
        this.handlers = new CallHandlers(store.scheduler(), handlerThreads);
        this.calls = new OutgoingCalls(links);
        this.list = new MemberList(host, links, table -> {
            calls.tableChanged(table);
            listeners.forEach(MemberListener::catchUp);
        });
        this.replies = new Replies(store.scheduler(), store::hasEnded, MemoryLimits.HERE.pendingBytes());
        host.rpc()
                .register(
                        RpcMethods.MEMBER,
                        (from, payload, responder) -> Futures.ignore(answer(payload, responder), "answering a member"));
    }

    private CompletableFuture<Boolean> answer(ByteBuffer payload, Responder responder) {
        MemberRequest request = ByteReader.decode("a request to a member", payload, MemberRequest::read);
        long deadlineNanos = store.nanoTime() + request.timeoutNanos();
        Function<MemberReply, CompletableFuture<Boolean>> sender =
                reply -> replies.send(responder, reply, deadlineNanos);
        if (!request.node().equals(host.name())) {
            return links.sendDirectly(request).thenCompose(sender);
        } else if (request.kind() != MemberRequest.Kind.CALL) {
            return list.answer(request).thenCompose(sender);
        }
        return list.hasId(request.memberId())
                ? handlers.run(request, sender)
                : sender.apply(MemberReply.Status.GONE.reply());
    }

    @Override
    public List<ClusterMember> list() {
        return list(store);
    }

    private List<ClusterMember> list(Store caller) {
        if (store.hasEnded()) {
            throw new UnavailableException("node " + host.name() + " is closed or has stopped serving");
        }
        if (list.table().equals(MemberTable.EMPTY)) {
            caller.await(
                    false,
                    here -> publish(
                            here,
                            reason -> new UnavailableException(
                                    "node " + host.name() + " has not joined the list of members: " + reason)));
        }
        return list.table().members();
    }

    /** Stores this node's state within the caller's timeout, and completes the future on the caller's executor. */
    private CompletableFuture<Boolean> publish(Store caller, Function<String, ElastickvException> failure) {
        long deadlineNanos = caller.deadlineNanos();
        CompletableFuture<Boolean> result = new CompletableFuture<>();
        Consumer<String> fail = reason -> caller.callback(() -> result.completeExceptionally(failure.apply(reason)));
        Consumer<Throwable> failWith = cause -> fail.accept(String.valueOf(cause.getMessage()));
        CompletableFuture<Boolean> published = list.publish();
        Futures.consume(
                MemberList.whenSupported(caller),
                supported -> {
                    Runnable cancel = caller.after(
                            deadlineNanos - caller.nanoTime(),
                            () -> fail.accept("the cluster did not answer within " + caller.timeout()));
                    Futures.consume(
                            published.whenComplete((done, cause) -> cancel.run()),
                            done -> {
                                if (list.isClosed()) {
                                    fail.accept("the node is closing");
                                } else {
                                    caller.callback(() -> result.complete(true));
                                }
                            },
                            failWith);
                },
                failWith);
        return result;
    }

    @Override
    public Optional<ClusterMember> lastKnown(String name) {
        list(store);
        return list.table().lastKnown(name);
    }

    @Override
    public ClusterMember local() {
        list(store);
        return list.identity().member();
    }

    @Override
    public Watch.Registration listen(Consumer<? super Event> listener) {
        MemberListener added = new MemberListener(Objects.requireNonNull(listener, "listener"), list, listenerThreads);
        listeners.add(added);
        list.start();
        added.catchUp();
        return () -> {
            added.close();
            listeners.remove(added);
        };
    }

    @Override
    public CompletableFuture<Void> setAttribute(String name, String value) {
        host.cluster().get().setAttribute(name, value);
        return publish(
                        store,
                        reason -> new OutcomeUnknownException(
                                "attribute " + name + " may not be in the list of members yet: " + reason))
                .thenAccept(done -> {});
    }

    /** Takes over an attribute that the cluster view has validated. */
    public void attributeChanged(String name, String value) {
        list.setAttribute(name, value);
    }

    @Override
    public <A, R> MemberCall<A, R> call(String name, Codec<A> arguments, Codec<R> results) {
        ApiMapping.checkName(name);
        return new NamedCall<>(this, store, name, Objects.requireNonNull(arguments), Objects.requireNonNull(results));
    }

    /** Lets the running handlers finish, and leaves the list. The future completes within two seconds. */
    public CompletableFuture<Boolean> closeAsync() {
        return Timeouts.succeedsWithin(store, CLOSE_STEP_NANOS, handlers.close())
                .thenCompose(finished -> Timeouts.succeedsWithin(store, CLOSE_STEP_NANOS, list.leave()));
    }

    private record NamedCall<A, R>(NodeMembers members, Store caller, String name, Codec<A> arguments, Codec<R> results)
            implements MemberCall<A, R> {
        @Override
        public Watch.Registration handle(Function<? super A, ? extends R> handler) {
            Objects.requireNonNull(handler, "handler");
            return handleAsync(argument -> CompletableFuture.completedFuture(handler.apply(argument)));
        }

        @Override
        public Watch.Registration handleAsync(Function<? super A, ? extends CompletionStage<? extends R>> handler) {
            Watch.Registration registration =
                    members.handlers.register(name, arguments, results, Objects.requireNonNull(handler, "handler"));
            members.list.start();
            return registration;
        }

        @Override
        public CompletableFuture<R> on(ClusterMember member, A argument) {
            return send(Objects.requireNonNull(member, "member"), encode(argument));
        }

        @Override
        public Map<ClusterMember, CompletableFuture<R>> onAll(Predicate<? super ClusterMember> filter, A argument) {
            Bytes encoded = encode(argument);
            Map<ClusterMember, CompletableFuture<R>> futures = new LinkedHashMap<>();
            for (ClusterMember member :
                    members.list(caller).stream().filter(filter).toList()) {
                futures.put(member, send(member, encoded));
            }
            return Collections.unmodifiableMap(futures);
        }

        private Bytes encode(A argument) {
            return arguments.encode(Objects.requireNonNull(argument, "argument"));
        }

        private CompletableFuture<R> send(ClusterMember member, Bytes argument) {
            return Futures.guarded(() -> members.calls.call(caller, member, name, argument, results));
        }

        @Override
        public MemberCall<A, R> withTimeout(Duration timeout) {
            return new NamedCall<>(members, caller.withTimeout(timeout), name, arguments, results);
        }
    }
}
