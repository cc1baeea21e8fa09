package io.elastickv.embedded.internal.inventory;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.transport.Responder;
import io.elastickv.embedded.internal.transport.Rpc;
import io.elastickv.embedded.internal.transport.RpcMethod;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executor;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/**
 * Exchanges the {@link NodeReport}s of the nodes. Storageless nodes are not connected to each other, so a node also
 * forwards requests to the nodes that it reaches. Thread-safe.
 */
final class NodeReports {
    private static final long REPEAT_NANOS = 2_000_000_000L;

    private final Store store;
    private final Rpc rpc;

    /** Starts to answer the requests of other nodes with {@code own}, which runs on {@code background}. */
    NodeReports(Store store, Rpc rpc, Executor background, Supplier<NodeReport> own) {
        this.store = store;
        this.rpc = rpc;
        rpc.register(RpcMethods.NODE_REPORT, (from, payload, responder) -> {
            if (payload.hasRemaining()) {
                forward(UTF_8.decode(payload).toString(), responder);
            } else {
                background.execute(() -> responder.reply(own.get().encode()));
            }
        });
    }

    private void forward(String target, Responder responder) {
        Futures.ignore(
                ask(target, target, store.deadlineNanos())
                        .thenAccept(report ->
                                responder.reply(report.map(NodeReport::encode).orElse(new byte[0]))),
                "forwarding the report of a node");
    }

    /**
     * Asks the nodes in parallel. The future completes with the reports that arrive before the deadline, by node name.
     *
     * @param includePeers whether to also ask the other nodes to which the given nodes are connected
     */
    CompletableFuture<SortedMap<String, NodeReport>> collect(
            List<String> nodes, boolean includePeers, long deadlineNanos) {
        Round round = new Round(deadlineNanos);
        round.asked.addAll(nodes);
        return Futures.all(nodes.stream().map(node -> round.fetch(node, node, includePeers)))
                .thenApply(answered -> round.reports);
    }

    /** One call of {@link #collect}. */
    private final class Round {
        final Set<String> asked = ConcurrentHashMap.newKeySet();
        final SortedMap<String, NodeReport> reports = new ConcurrentSkipListMap<>();
        private final long deadlineNanos;

        Round(long deadlineNanos) {
            this.deadlineNanos = deadlineNanos;
        }

        CompletableFuture<Boolean> fetch(String target, String via, boolean includePeers) {
            return ask(target, via, deadlineNanos).thenCompose(report -> {
                report.ifPresent(present -> reports.put(target, present));
                if (report.isEmpty() || !includePeers) {
                    return completedFuture(true);
                }
                return Futures.all(report.get().peers().stream()
                                .filter(asked::add)
                                .map(peer -> fetch(peer, target, false)))
                        .thenApply(answered -> true);
            });
        }
    }

    /** Requests the report of {@code target} from the node {@code via}. The result is empty if the request fails. */
    private CompletableFuture<Optional<NodeReport>> ask(String target, String via, long deadlineNanos) {
        CompletableFuture<Optional<NodeReport>> report = new CompletableFuture<>();
        byte[] request = target.equals(via) ? new byte[0] : target.getBytes(UTF_8);
        RpcMethod<Optional<NodeReport>> method = new RpcMethod<>(
                RpcMethods.NODE_REPORT,
                Long.MAX_VALUE,
                answer -> answer.hasRemaining() ? Optional.of(NodeReport.decode(target, answer)) : Optional.empty());
        repeat(
                report,
                deadlineNanos,
                REPEAT_NANOS,
                nanos -> method.within(nanos)
                        .call(
                                rpc,
                                via,
                                request,
                                reply -> report.complete(reply.answer().flatMap(found -> found))));
        return report;
    }

    /** Sends a request, and sends it again at growing intervals, because the request or its answer may get lost. */
    private void repeat(CompletableFuture<?> report, long deadlineNanos, long pauseNanos, LongConsumer send) {
        long leftNanos = deadlineNanos - store.nanoTime();
        send.accept(leftNanos);
        if (leftNanos > pauseNanos) {
            Runnable cancel = store.after(pauseNanos, () -> repeat(report, deadlineNanos, 2 * pauseNanos, send));
            Futures.ignore(report.thenRun(cancel), "cancelling the repetition of a request for a report");
        }
    }
}
