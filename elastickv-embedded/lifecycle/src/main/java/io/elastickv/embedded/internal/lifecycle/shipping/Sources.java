package io.elastickv.embedded.internal.lifecycle.shipping;

import io.elastickv.embedded.internal.codec.Writable;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.lifecycle.shipping.ShippingProtocol.Chunk;
import io.elastickv.embedded.internal.lifecycle.shipping.ShippingProtocol.NodeReport;
import io.elastickv.embedded.internal.lifecycle.shipping.ShippingProtocol.Read;
import io.elastickv.embedded.internal.lifecycle.shipping.ShippingProtocol.Shipped;
import io.elastickv.embedded.internal.lifecycle.shipping.ShippingProtocol.Survey;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.Position;
import io.elastickv.embedded.internal.node.base.NodeStatus;
import io.elastickv.embedded.internal.raft.EntryId;
import io.elastickv.embedded.internal.replicas.replica.NodeContext;
import io.elastickv.embedded.internal.transport.RpcMethod;
import io.elastickv.embedded.internal.transport.RpcReply;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Sends the shipping node's requests to the {@link LogSource} of each data node. Thread-safe. */
final class Sources {
    private static final long READ_NANOS = 2_000_000_000L;
    private static final RpcMethod<NodeReport> SURVEY = new RpcMethod<>(
            RpcMethods.LOG_SURVEY, Long.MAX_VALUE, answer -> ShippingProtocol.decode(answer, NodeReport::read));
    private static final RpcMethod<Chunk> READ =
            new RpcMethod<>(RpcMethods.LOG_READ, READ_NANOS, answer -> ShippingProtocol.decode(answer, Chunk::read));
    private static final RpcMethod<Boolean> SHIPPED = RpcMethod.confirmed(RpcMethods.LOG_SHIPPED, READ_NANOS);

    /** Most surveys have all answers after this time, and then need to be evaluated only once. */
    private static final long PROMPT_NANOS = 2_000_000L;

    private final NodeContext context;
    private final Environment environment;
    private final LogSource local;
    private final String self;

    Sources(NodeContext context, LogSource local) {
        this.context = context;
        this.environment = context.config().environment();
        this.local = local;
        this.self = context.config().name();
    }

    /** Returns this node and the data nodes that it reaches. */
    Set<String> reachable() {
        Set<String> nodes = new TreeSet<>(List.of(self));
        for (String node : context.peers().others()) {
            NodeStatus status = context.peers().liveStatus(node);
            if (status != null && !status.storageless() && !context.peers().isDismissed(node)) {
                nodes.add(node);
            }
        }
        return nodes;
    }

    Shipped shipped(Map<Integer, Position> positions, boolean restorable) {
        Map<Integer, EntryId> last = new TreeMap<>();
        positions.forEach((group, position) -> last.put(group, position.last()));
        return new Shipped(last, restorable, local.lag().toMillis() + 1);
    }

    /** Returns the reports that arrive within the timeout. Blocks. */
    Standings survey(Set<String> nodes, Survey survey, long timeoutMillis) {
        return survey(nodes, survey, timeoutMillis, some -> false);
    }

    /** Also returns as soon as the reports include this node's and {@code suffice}, without waiting for the others. */
    Standings survey(Set<String> nodes, Survey survey, long timeoutMillis, Predicate<Standings> suffice) {
        long nanos = TimeUnit.MILLISECONDS.toNanos(timeoutMillis);
        Map<String, CompletableFuture<Optional<NodeReport>>> asked = new TreeMap<>();
        nodes.forEach(node -> asked.put(
                node,
                node.equals(self)
                        ? here(answer -> local.survey(survey, answer))
                        : call(SURVEY.within(nanos), node, survey)));
        long deadlineNanos = environment.nanoTime() + nanos;
        environment.await(CompletableFuture.allOf(pending(asked)), PROMPT_NANOS);
        while (true) {
            CompletableFuture<?>[] pending = pending(asked);
            Standings seen = evaluate(asked);
            if (pending.length == 0 || (seen.nodes().contains(self) && suffice.test(seen))) {
                return seen;
            }
            if (!environment.await(CompletableFuture.anyOf(pending), deadlineNanos - environment.nanoTime())) {
                return evaluate(asked);
            }
        }
    }

    private static CompletableFuture<?>[] pending(Map<String, CompletableFuture<Optional<NodeReport>>> asked) {
        return asked.values().stream().filter(answer -> !answer.isDone()).toArray(CompletableFuture<?>[]::new);
    }

    private Standings evaluate(Map<String, CompletableFuture<Optional<NodeReport>>> asked) {
        Map<String, NodeReport> reports = new TreeMap<>();
        asked.forEach((node, answer) -> answer.getNow(Optional.empty()).ifPresent(report -> reports.put(node, report)));
        return new Standings(reports, local.policy());
    }

    /** Starts a read, and returns a supplier that waits for the result. The chunk is empty if no answer arrives. */
    Supplier<Chunk> read(String node, Read request) {
        CompletableFuture<Optional<Chunk>> chunk =
                node.equals(self) ? here(answer -> local.read(request, answer)) : call(READ, node, request);
        return () -> {
            environment.await(chunk, READ_NANOS);
            return chunk.getNow(Optional.empty()).orElseGet(() -> Chunk.empty(request, false));
        };
    }

    /** Sends a notice that may be lost. The next survey repeats the notice. */
    void tell(Set<String> nodes, Shipped shipped) {
        for (String node : nodes) {
            if (node.equals(self)) {
                local.shipped(shipped);
            } else {
                SHIPPED.send(context.channel().rpc(), node, ShippingProtocol.encode(shipped));
            }
        }
    }

    private static <T> CompletableFuture<Optional<T>> here(Consumer<Consumer<T>> request) {
        CompletableFuture<Optional<T>> result = new CompletableFuture<>();
        request.accept(answer -> result.complete(Optional.of(answer)));
        return result;
    }

    private <T> CompletableFuture<Optional<T>> call(RpcMethod<T> method, String node, Writable request) {
        return method.call(context.channel().rpc(), node, ShippingProtocol.encode(request))
                .thenApply(RpcReply::answer);
    }
}
