package io.elastickv.embedded.internal.backup;

import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.backup.BackupProtocol.Refusal;
import io.elastickv.embedded.internal.backup.BackupProtocol.Request;
import io.elastickv.embedded.internal.backup.BackupProtocol.Standing;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.raft.EventLoop;
import io.elastickv.embedded.internal.raft.Replica;
import io.elastickv.embedded.internal.raft.contract.ProposalCallback;
import io.elastickv.embedded.internal.raft.contract.ReadCallback;
import io.elastickv.embedded.internal.raft.contract.ReplicaStatus;
import io.elastickv.embedded.internal.raft.core.model.Role;
import io.elastickv.embedded.internal.transport.Responder;
import io.elastickv.embedded.internal.transport.RpcHandler;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves exports from the replicas that this node leads. An export that stops receiving requests expires. Thread-safe.
 */
final class ExportServer {

    private static final Logger LOG = LoggerFactory.getLogger(ExportServer.class);

    /**
     * The idle time after which an export expires. The time is longer than any delay that a slow disk or a process
     * pause is expected to cause on the exporting node.
     */
    private static final long IDLE_TIMEOUT_NANOS = 30_000_000_000L;

    /**
     * The longest time for which a shard pauses its writes for an export. The limit applies even if the exporting node
     * dies. The limit is shorter than the timeout of one write attempt, so the pause does not cause writes to fail.
     */
    private static final long MAX_FREEZE_MILLIS = 1_000;

    /**
     * The placeholder for a missing export ID. A node that runs cluster version 2 sends 0 instead of the ID in its
     * prepare requests.
     */
    private static final long UNKNOWN_EXPORT = 0;

    private static final String SUFFIX = ".spool";

    private record Id(long export, int shard) {}

    /** A queue, and the event loop on which the queue must be used. */
    private record Turns(EventLoop loop, CutQueue queue) {}

    private final IntFunction<@Nullable ExportableShard> shards;
    private final Environment environment;
    private final ShardExport.SpoolContext context;
    private final Map<Id, ShardExport> exports = new ConcurrentHashMap<>();
    private final Map<Integer, ViewReservations> reservationsByShard = new ConcurrentHashMap<>();
    private final Map<Integer, Turns> turnsByShard = new ConcurrentHashMap<>();

    private volatile boolean closed;

    /**
     * Creates a server.
     *
     * @param shards looks up this node's replica of a shard
     */
    ExportServer(
            Environment environment, IntFunction<@Nullable ExportableShard> shards, ShardExport.SpoolContext context) {
        this.environment = environment;
        this.shards = shards;
        this.context = context;
    }

    /** Registers the RPC handlers with {@code handlers}. */
    void register(BiConsumer<Integer, RpcHandler> handlers) {
        handlers.accept(RpcMethods.BACKUP_PREPARE, (from, payload, responder) -> prepare(payload, responder));
        handlers.accept(RpcMethods.BACKUP_FREEZE, (from, payload, responder) -> freeze(from, payload, responder));
        handlers.accept(RpcMethods.BACKUP_RELEASE, (from, payload, responder) -> release(payload, responder));
        handlers.accept(RpcMethods.BACKUP_FETCH, (from, payload, responder) -> fetch(payload, responder));
        handlers.accept(RpcMethods.BACKUP_END, (from, payload, responder) -> end(payload, responder));
    }

    /**
     * Deletes the temporary export files that a killed process left behind. Call this method before serving requests.
     */
    void deleteLeftovers() {
        Path directory = context.directory();
        try {
            if (!context.files().exists(directory)) {
                return;
            }
            for (String name : context.files().list(directory)) {
                if (name.endsWith(SUFFIX)) {
                    context.files().delete(directory.resolve(name));
                }
            }
        } catch (IOException e) {
            LOG.warn("could not delete leftover export files in {}", directory, e);
        }
    }

    private void prepare(ByteBuffer payload, Responder responder) {
        Request request = BackupProtocol.request(payload);
        onLoop(request, responder, shard -> {
            Replica group = shard.group();
            ReplicaStatus before = group.status();
            ShardExport.Reply reply = reply(group, responder);
            if (before.role() != Role.LEADER) {
                reply.refused("the replica is not the leader");
                return;
            }
            if (request.argument() == BackupProtocol.AWAIT_TURN) {
                awaitTurn(request, group, reply);
                return;
            }
            if (shard.excerpt().apply(UnsafeBytes.array(request.prefix())).isEmpty()) {
                if (!reservationsOf(request.shard())
                        .reserve(request.export(), request.argument(), environment.nanoTime())) {
                    reply.refused("an earlier backup or scan is using the shard");
                    return;
                }
                if (shard.busy().getAsBoolean()) {
                    reply.refused("a checkpoint is being written");
                    return;
                }
            }
            group.read(new ReadCallback() {
                @Override
                public void ready(long leaderWallMillis) {
                    ReplicaStatus now = group.status();
                    if (now.role() == Role.LEADER && now.term() == before.term()) {
                        reply.granted(BackupProtocol.encode(Standing.of(now.term())));
                    } else {
                        reply.refused("the replica lost its leadership");
                    }
                }

                @Override
                public void failed(ProposalCallback.Refusal reason, @Nullable String leaderHint) {
                    reply.refused("the replica lost its leadership");
                }
            });
        });
    }

    private ViewReservations reservationsOf(int shard) {
        return reservationsByShard.computeIfAbsent(shard, any -> new ViewReservations(environment.nanoTime()));
    }

    private void awaitTurn(Request request, Replica group, ShardExport.Reply reply) {
        EventLoop loop = group.loop();
        Turns turns = turnsByShard.get(request.shard());
        if (turns == null || !turns.loop.equals(loop)) {
            turns = new Turns(loop, new CutQueue(loop::tickAt, loop.nowNanos()));
            turnsByShard.put(request.shard(), turns);
        }
        turns.queue.await(request.export(), reply, loop.nowNanos());
    }

    private void freeze(String from, ByteBuffer payload, Responder responder) {
        Request request = BackupProtocol.request(payload);
        onLoop(request, responder, shard -> {
            ShardExport.Reply reply = reply(shard.group(), responder);
            Id id = new Id(request.export(), request.shard());
            String name = String.format("%016x-%d", request.export(), request.shard());
            ShardExport export = new ShardExport(
                    environment,
                    name,
                    shard,
                    UnsafeBytes.array(request.prefix()),
                    context,
                    () -> reservationsOf(request.shard()).viewClosed(environment.nanoTime()));
            if (closed || exports.putIfAbsent(id, export) != null) {
                reply.refused("the export has already started, or the node is closing");
                return;
            }
            LOG.debug("shard {}: node {} starts export {}", request.shard(), from, name);
            export.freeze(Math.min(request.argument(), MAX_FREEZE_MILLIS) * 1_000_000, reply);
        });
    }

    private void release(ByteBuffer payload, Responder responder) {
        Request request = BackupProtocol.request(payload);
        ShardExport export = find(request, responder);
        if (export != null) {
            cancelReservation(request);
            onLoop(request, responder, shard -> export.release(reply(shard.group(), responder)));
        }
    }

    private void fetch(ByteBuffer payload, Responder responder) {
        Request request = BackupProtocol.request(payload);
        ShardExport export = find(request, responder);
        if (export != null) {
            export.fetch(request.argument(), reply(null, responder));
        }
    }

    private void end(ByteBuffer payload, Responder responder) {
        Request request = BackupProtocol.request(payload);
        // A failed export stays registered until this end request arrives. Until then, other requests for the export
        // can be answered with the reason for the failure.
        ShardExport export = exports.remove(new Id(request.export(), request.shard()));
        if (export != null) {
            export.end("the export was ended by the node that started it");
        }
        cancelReservation(request);
        Turns turns = turnsByShard.get(request.shard());
        if (turns != null) {
            turns.loop.executeUnlessEnded(() -> turns.queue.leave(request.export(), turns.loop.nowNanos()));
        }
        responder.reply(new byte[0]);
    }

    private void cancelReservation(Request request) {
        ViewReservations reservations = reservationsByShard.get(request.shard());
        if (reservations != null) {
            reservations.cancel(request.export());
            reservations.cancel(UNKNOWN_EXPORT);
        }
    }

    private @Nullable ShardExport find(Request request, Responder responder) {
        ShardExport export = exports.get(new Id(request.export(), request.shard()));
        if (export == null) {
            refuse(responder, null, "the export is unknown or has expired");
        } else {
            export.touch();
        }
        return export;
    }

    private void onLoop(Request request, Responder responder, Consumer<ExportableShard> task) {
        ExportableShard shard = shards.apply(request.shard());
        if (shard == null) {
            refuse(responder, null, "the node has no replica of the shard");
            return;
        }
        EventLoop loop = shard.group().loop();
        try {
            loop.execute(() -> task.accept(shard));
        } catch (RejectedExecutionException e) {
            refuse(responder, null, "the node is closing");
        }
    }

    private static ShardExport.Reply reply(@Nullable Replica group, Responder responder) {
        return new ShardExport.Reply() {
            @Override
            public void granted(byte[]... answer) {
                responder.reply(answer);
            }

            @Override
            public void refused(String reason) {
                refuse(responder, group, reason);
            }
        };
    }

    private static void refuse(Responder responder, @Nullable Replica group, String reason) {
        ReplicaStatus status = group == null ? null : group.status();
        responder.reply(BackupProtocol.encode(
                new Refusal(status == null ? 0 : status.term(), status == null ? null : status.leader(), reason)));
    }

    /** Ends the exports that have received no request for a while. Call this method periodically. */
    void expire(long nowNanos) {
        exports.values().removeIf(export -> {
            boolean idle = export.isIdle(nowNanos, IDLE_TIMEOUT_NANOS);
            if (idle) {
                export.end("the export received no request for " + IDLE_TIMEOUT_NANOS / 1_000_000_000L + " s");
            }
            return idle;
        });
    }

    /**
     * Returns whether an export has reserved the shard or holds a copy-on-write view of the shard. If so, no checkpoint
     * should start. A checkpoint also needs a copy-on-write view, and a shard supports only one view at a time.
     *
     * <p>Reservations keep checkpoints from starving an export. An export needs a copy-on-write view of all shards at
     * once, but cannot get the view of a shard that is writing a checkpoint. On a busy node, some shard may always be
     * writing one. The export therefore first reserves each shard, which stops new checkpoints, and waits for the
     * running checkpoints to finish.
     */
    boolean isReserved(int shard) {
        ViewReservations reservations = reservationsByShard.get(shard);
        if (reservations != null && reservations.isReserved(environment.nanoTime())) {
            return true;
        }
        for (Map.Entry<Id, ShardExport> export : exports.entrySet()) {
            if (export.getKey().shard == shard && export.getValue().holdsState()) {
                return true;
            }
        }
        return false;
    }

    /** Returns the number of exports in progress. */
    int inProgress() {
        return exports.size();
    }

    /** Ends all exports. */
    void close() {
        closed = true;
        for (ShardExport export : List.copyOf(exports.values())) {
            export.end("the node is closing");
        }
    }
}
