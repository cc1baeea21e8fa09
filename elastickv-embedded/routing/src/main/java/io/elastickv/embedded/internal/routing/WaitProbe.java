package io.elastickv.embedded.internal.routing;

import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.raft.LoopDelays;
import io.elastickv.embedded.internal.routing.leader.ShardEndpoint;
import io.elastickv.embedded.internal.shared.WaitCause;
import io.elastickv.embedded.internal.transport.Responder;
import io.elastickv.embedded.internal.transport.Rpc;
import io.elastickv.embedded.internal.transport.RpcMethod;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Asks the leader of one shard why the shard is slow, while a request is overdue (ADR 0104). All overdue requests share
 * one probe. Must be used on the event loop of the shard's client.
 */
final class WaitProbe {

    private static final long MIN_INTERVAL_NANOS = 100_000_000L;
    private static final long MAX_INTERVAL_NANOS = 1_000_000_000L;

    /** A leader that has not answered a probe after this time is the cause itself. */
    private static final long SILENCE_NANOS = 100_000_000L;

    private static final RpcMethod<WaitCause> CAUSE = new RpcMethod<>(
            RpcMethods.WAIT_CAUSE,
            5_000_000_000L,
            answer -> WaitCause.of(StandardCharsets.US_ASCII.decode(answer).toString()));

    final WaitHistory history = new WaitHistory();

    private final String self;
    private final ShardClient client;
    private final Rpc rpc;
    private final SlowCalls calls;
    private @Nullable Probe unanswered;
    private long answeredNanos;
    private long nextNanos;
    private long reportedSyncNanos;

    /** A probe whose answer explains the time since {@code fromNanos}, and is valid for {@code intervalNanos}. */
    private record Probe(@Nullable String node, long sentNanos, long fromNanos, long intervalNanos) {}

    WaitProbe(String self, ShardClient client, Rpc rpc, SlowCalls calls) {
        this.self = self;
        this.client = client;
        this.rpc = rpc;
        this.calls = calls;
        answeredNanos = client.loop().readNanos();
        nextNanos = answeredNanos;
        reportedSyncNanos = answeredNanos;
    }

    /** Answers the probe of another node. May be called from any thread. */
    static void serve(@Nullable ShardClient client, Responder responder) {
        Consumer<WaitCause> reply = cause -> responder.reply(cause.label().getBytes(StandardCharsets.US_ASCII));
        if (client == null) {
            reply.accept(WaitCause.LEADER);
        } else {
            client.loop().executeUnlessEnded(() -> askLocalReplica(client, reply));
        }
    }

    private static void askLocalReplica(ShardClient client, Consumer<WaitCause> reply) {
        ShardEndpoint endpoint = client.local();
        if (endpoint == null) {
            reply.accept(WaitCause.LEADER);
        } else {
            endpoint.findWaitCause(reply);
        }
    }

    /** Called on each tick for each overdue operation whose cause is unknown, from the oldest to the newest. */
    void overdue(ShardOperation operation) {
        ShardEndpoint reader = operation instanceof ShardOperation.Read read ? read.runningAt : null;
        if (reader == null) {
            overdue(operation.startNanos, operation.target);
        } else if (reader.stateMachine().usesDisk()) {
            operation.ownCause = WaitCause.DISK;
        }
    }

    /** Sends a probe if one is due. If no leader is known, the probe goes to {@code target}, which has the request. */
    void overdue(long startNanos, @Nullable String target) {
        long nowNanos = client.loop().nowNanos();
        String leader = client.route().leader();
        String node = leader == null ? target : leader;
        noteBlockedLoop();
        Probe open = unanswered;
        if (open != null && !Objects.equals(open.node, node)) {
            answered(open, WaitCause.LEADER);
        } else if (open != null) {
            if (nowNanos - open.sentNanos >= SILENCE_NANOS && nowNanos - nextNanos >= 0 && !self.equals(node)) {
                note(WaitCause.LEADER, open);
            }
        } else if (nowNanos - nextNanos >= 0) {
            long intervalNanos =
                    Math.max(MIN_INTERVAL_NANOS, Math.min(MAX_INTERVAL_NANOS, (nowNanos - startNanos) / 4));
            send(new Probe(node, nowNanos, answeredNanos - startNanos > 0 ? answeredNanos : startNanos, intervalNanos));
        }
    }

    private void send(Probe probe) {
        unanswered = probe;
        Consumer<WaitCause> reply = cause -> answered(probe, cause);
        if (self.equals(probe.node)) {
            askLocalReplica(client, reply);
        } else if (probe.node == null || !calls.leadersAnswerProbes() || !rpc.reaches(probe.node)) {
            reply.accept(WaitCause.LEADER);
        } else if (!calls.takeProbe(probe.sentNanos)) {
            // So many shards are slow that they probably have the same cause.
            unanswered = null;
            nextNanos = probe.sentNanos + probe.intervalNanos;
            history.add(
                    calls.history.mainCause(probe.fromNanos, probe.sentNanos, WaitCause.OTHER),
                    probe.fromNanos,
                    nextNanos);
        } else {
            byte[] request = ByteBuffer.allocate(Integer.BYTES)
                    .putInt(client.route().id())
                    .array();
            CAUSE.call(
                    rpc,
                    probe.node,
                    request,
                    cause -> client.loop()
                            .executeUnlessEnded(
                                    () -> reply.accept(cause.answer().orElse(WaitCause.LEADER))));
        }
    }

    private void answered(Probe probe, WaitCause cause) {
        if (probe.equals(unanswered)) {
            unanswered = null;
            answeredNanos = client.loop().nowNanos();
            note(cause, probe);
        }
    }

    private void note(WaitCause cause, Probe probe) {
        nextNanos = client.loop().nowNanos() + probe.intervalNanos;
        note(cause, probe.fromNanos, nextNanos + SILENCE_NANOS);
    }

    private void note(WaitCause cause, long fromNanos, long toNanos) {
        history.add(cause, fromNanos, toNanos);
        if (cause != WaitCause.LOCK && cause != WaitCause.OTHER) {
            calls.history.add(cause, fromNanos, toNanos);
        }
    }

    /** A loop that syncs the log sends no probe meanwhile, so a long sync is recorded afterwards. */
    private void noteBlockedLoop() {
        LoopDelays.BlockingSync sync = client.loop().delays().lastLongSync();
        if (sync != null && sync.endNanos() - reportedSyncNanos > 0) {
            reportedSyncNanos = sync.endNanos();
            answeredNanos = sync.endNanos();
            unanswered = null;
            note(WaitCause.DISK, sync.startNanos(), sync.endNanos());
        }
    }

    /** Reports an operation that has ended, if the operation was slow. */
    void ended(ShardOperation operation) {
        long nowNanos = client.loop().nowNanos();
        long nanos = nowNanos - operation.startNanos;
        if (nanos >= SlowCalls.SLOW_NANOS && operation.expectsPromptAnswer) {
            try {
                noteBlockedLoop();
                WaitCause cause = history.mainCause(operation.startNanos, nowNanos, operation.ownCause);
                operation.waited(cause, nanos);
                calls.log(
                        operation instanceof ShardOperation.Write ? "a write" : "a read", client.route(), cause, nanos);
            } catch (OutOfMemoryError e) {
                // The operation must still be completed.
            }
        }
        if (operation instanceof ShardOperation.Write) {
            try {
                calls.writeEnded(client.route().id());
            } catch (OutOfMemoryError e) {
                // The next write repeats the check.
            }
        }
    }
}
