package io.elastickv.embedded.internal.client.function;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.api.Bytes;
import io.elastickv.api.Functions;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.KeySlot;
import io.elastickv.api.Limits;
import io.elastickv.api.OutcomeUnknownException;
import io.elastickv.api.OverloadedException;
import io.elastickv.api.ReadConsistency;
import io.elastickv.api.UnavailableException;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.client.ApiMapping;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.client.txn.Coordinators;
import io.elastickv.embedded.internal.client.txn.KeyQueues;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.routing.RouteTable;
import io.elastickv.embedded.internal.routing.Router;
import io.elastickv.embedded.internal.transport.NodeRpc;
import io.elastickv.embedded.internal.transport.Responder;
import io.elastickv.embedded.internal.transport.RpcCallback;
import io.elastickv.embedded.internal.transport.RpcFailure;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The functions of a node, and the way of a call to the leader of its key. A call is sent at most once. Thread-safe.
 *
 * <pre>
 * call    version u8 = 1 | name | key | argument | timeout in ns
 * answer  outcome u8 | the function's answer, or a message
 * </pre>
 */
public final class NodeFunctions implements Functions {
    private static final Logger LOG = LoggerFactory.getLogger(NodeFunctions.class);

    private static final int VERSION = 1;

    private static final int DONE = 0;
    private static final int NOT_REGISTERED = 1;
    private static final int INVALID = 2;
    private static final int OVERLOADED = 3;
    private static final int UNAVAILABLE = 4;
    private static final int UNKNOWN = 5;

    private record Invocation(String name, Bytes key, Bytes argument, long deadlineNanos) {}

    private final String self;
    private final Store store;
    private final Router router;
    private final NodeRpc rpc;
    private final KeyQueues queues;
    private final Executor threads;
    private final Map<String, KeyFunction> functions = new ConcurrentHashMap<>();

    /**
     * Registers what it answers.
     *
     * @param threads runs the functions
     */
    public NodeFunctions(
            String self, Store store, Router router, NodeRpc rpc, Coordinators coordinators, Executor threads) {
        this.self = self;
        this.store = store;
        this.router = router;
        this.rpc = rpc;
        this.queues = new KeyQueues(store, coordinators, ReadConsistency.local());
        this.threads = threads;
        rpc.register(RpcMethods.CALL_FUNCTION, (from, payload, responder) -> serve(payload, responder));
    }

    @Override
    public void register(String name, KeyFunction function) {
        ApiMapping.checkName(name);
        functions.put(name, function);
    }

    @Override
    public Bytes call(String name, Bytes key, Bytes argument) {
        return store.await(true, here -> start(here, name, key, argument));
    }

    @Override
    public CompletableFuture<Bytes> callAsync(String name, Bytes key, Bytes argument) {
        return Futures.guarded(() -> start(store.direct(), name, key, argument))
                .whenCompleteAsync((answer, failure) -> {}, store::callback);
    }

    private CompletableFuture<Bytes> start(Store by, String name, Bytes key, Bytes argument) {
        ApiMapping.checkName(name);
        ApiMapping.checkValue(argument);
        int slot = KeySlot.of(ApiMapping.checkKey(key));
        Invocation call = new Invocation(name, key, argument, by.deadlineNanos());
        // A read waits until the cluster is there and has a leader.
        return leaderOf(slot) != null
                ? route(by, call, slot)
                : by.async().metadata(key).thenCompose(served -> route(by, call, slot));
    }

    private @Nullable String leaderOf(int slot) {
        RouteTable table = router.table();
        return table == null ? null : table.ofSlot(slot).leader();
    }

    private CompletableFuture<Bytes> route(Store by, Invocation call, int slot) {
        String leader = leaderOf(slot);
        if (self.equals(leader)) {
            return runHere(call);
        }
        CompletableFuture<Supplier<CompletableFuture<Bytes>>> next = new CompletableFuture<>();
        long timeoutNanos = call.deadlineNanos - System.nanoTime();
        byte[] request = ByteWriter.encode(out -> out.putByte(VERSION)
                .putText(call.name)
                .putBytes(UnsafeBytes.array(call.key))
                .putBytes(UnsafeBytes.array(call.argument))
                .putLong(timeoutNanos));
        if (leader == null) {
            return withoutLeader(call);
        }
        rpc.call(leader, RpcMethods.CALL_FUNCTION, request, timeoutNanos, new RpcCallback() {
            @Override
            public void success(ByteBuffer answer) {
                int outcome = answer.get();
                Bytes rest = UnsafeBytes.wrap(ByteReader.decode("an answer", answer, ByteReader::getRest));
                next.complete(() -> answered(call, outcome, rest));
            }

            @Override
            public void failure(RpcFailure failure) {
                next.complete(() -> failure == RpcFailure.NO_ANSWER
                        ? answered(call, UNKNOWN, Bytes.utf8("node " + leader + " did not answer"))
                        : withoutLeader(call));
            }
        });
        return next.thenComposeAsync(Supplier::get, by::callback);
    }

    private CompletableFuture<Bytes> withoutLeader(Invocation call) {
        if (!functions.containsKey(call.name)) {
            throw new UnavailableException(
                    "function " + call.name + ": the leader of the key's shard cannot be reached, and"
                            + " the function is not registered on this node");
        }
        return runHere(call);
    }

    private CompletableFuture<Bytes> answered(Invocation call, int outcome, Bytes rest) {
        return switch (outcome) {
            case DONE -> CompletableFuture.completedFuture(rest);
            case NOT_REGISTERED -> runHere(call);
            case INVALID -> throw ApiMapping.invalid(rest.toUtf8());
            case OVERLOADED -> throw new OverloadedException(rest.toUtf8(), Duration.ofMillis(50));
            case UNAVAILABLE -> throw new UnavailableException(rest.toUtf8());
            default -> throw new OutcomeUnknownException("function " + call.name + ": " + rest.toUtf8());
        };
    }

    private CompletableFuture<Bytes> runHere(Invocation call) {
        KeyFunction function = functions.get(call.name);
        if (function == null) {
            throw ApiMapping.invalid("no function " + call.name + " is registered on node " + self
                    + " or on the leader of the key's shard; register the function on every node");
        }
        return queues.call(
                call.key, entry -> apply(function, entry, call), threads, call.argument.length(), call.deadlineNanos);
    }

    private static Bytes apply(KeyFunction function, Entry entry, Invocation call) {
        try {
            Bytes answer = function.apply(entry, call.argument);
            ApiMapping.checkValue(Objects.requireNonNull(answer, "the function returned null"));
            return answer;
        } catch (RuntimeException | Error e) {
            LOG.debug("function {} threw an exception", call.name, e);
            throw ApiMapping.invalid("function " + call.name + " has thrown " + e);
        }
    }

    private void serve(ByteBuffer payload, Responder responder) {
        Invocation call = ByteReader.decodeNext(
                "a call",
                payload,
                in -> new Invocation(
                        in.expectVersion(VERSION).getText(),
                        UnsafeBytes.wrap(in.getBytes(Limits.MAX_KEY_BYTES)),
                        UnsafeBytes.wrap(in.getBytes(Limits.MAX_VALUE_BYTES)),
                        System.nanoTime() + in.getLong()));
        if (!functions.containsKey(call.name)) {
            responder.reply(new byte[] {NOT_REGISTERED});
            return;
        }
        Futures.consume(
                runHere(call),
                answer -> responder.reply(new byte[] {DONE}, UnsafeBytes.array(answer)),
                failure -> responder.reply(
                        new byte[] {outcomeOf(failure)},
                        String.valueOf(failure.getMessage()).getBytes(UTF_8)));
    }

    private static byte outcomeOf(Throwable failure) {
        if (failure instanceof InvalidRequestException) {
            return INVALID;
        } else if (failure instanceof OverloadedException) {
            return OVERLOADED;
        }
        return (byte) (failure instanceof UnavailableException ? UNAVAILABLE : UNKNOWN);
    }
}
