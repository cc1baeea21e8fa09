package io.elastickv.embedded.internal.node.control;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.api.ReplicaInfo;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.node.base.Waiting;
import io.elastickv.embedded.internal.node.replica.ShardHost;
import io.elastickv.embedded.internal.raft.MemberId;
import io.elastickv.embedded.internal.raft.ReplicaGroup;
import io.elastickv.embedded.internal.raft.ReplicaStatus;
import io.elastickv.embedded.internal.raft.core.PeerProgress;
import io.elastickv.embedded.internal.raft.core.Role;
import io.elastickv.embedded.internal.transport.Responder;
import io.elastickv.embedded.internal.transport.RpcCallback;
import io.elastickv.embedded.internal.transport.RpcFailure;
import io.elastickv.embedded.internal.transport.RpcHandler;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Client and server of the control RPCs to a shard's leader, such as replication progress and leadership transfer.
 *
 * <pre>
 * replication: shard i32           answer: leads u8 | count u16 | each: node text, leader u8, voter u8, match i64,
 *                                          commit i64, silent ns i64
 * transfer:    shard i32 | target  answer: leads u8
 * applied:     shard i32           answer: applied i64; -1 without a replica that has a state, or may lead
 * </pre>
 *
 * and those of {@link ReplicaProtocol} and {@link OwnershipProtocol}.
 */
public final class ControlProtocol {

    /** RPC method: the status of a node. */
    public static final int METHOD_STATUS = 2;

    private static final int METHOD_REPLICATION = 3;
    private static final int METHOD_TRANSFER = 4;
    private static final int METHOD_APPLIED = 15;
    private static final long APPLIED_TIMEOUT_NANOS = 500_000_000L;
    private static final byte[] NO = {0};
    private static final byte[] YES = {1};
    private static final byte[] NOTHING = {};

    private final String self;
    private final ReplicaChanges.Calls calls;
    private final Waiting waiting;
    private final Map<Integer, ShardHost> shards;
    private final ReplicaChanges changes;
    private final OwnershipChanges owners;
    private final SlotMoves moves;
    private final Map<Integer, RpcHandler> handlers = new HashMap<>();
    private volatile boolean refusing;

    public ControlProtocol(
            String self,
            ReplicaChanges.Calls calls,
            BiConsumer<Integer, RpcHandler> register,
            Waiting waiting,
            Map<Integer, ShardHost> shards,
            ReplicaChanges changes,
            Executor readers,
            SlotMoves.Sizes sizes,
            ClusterVersion version) {
        this.changes = changes;
        this.self = self;
        this.calls = calls;
        this.waiting = waiting;
        this.shards = shards;
        this.owners = new OwnershipChanges(self, shards);
        this.moves = new SlotMoves(owners, calls, readers, sizes, version);
        answer(METHOD_REPLICATION, this::onReplication);
        answer(METHOD_TRANSFER, this::onTransfer);
        answer(METHOD_APPLIED, this::onApplied);
        answer(ReplicaProtocol.METHOD_CHANGE, this::onChange);
        answer(OwnershipProtocol.METHOD_SPLIT, this::onSplit);
        answer(OwnershipProtocol.METHOD_OWNERSHIP, this::onOwnership);
        answer(
                OwnershipProtocol.METHOD_MEASURE,
                (from, in, to) -> moves.measure(in.getInt(), in.getShort() & 0xFFFF, replyTo(to)));
        answer(
                OwnershipProtocol.METHOD_GIVE,
                (from, in, to) -> moves.give(OwnershipProtocol.Give.decode(in), replyTo(to)));
        answer(
                OwnershipProtocol.METHOD_ABSORB,
                (from, in, to) -> moves.absorb(OwnershipProtocol.Absorb.decode(in), replyTo(to)));
        answer(OwnershipProtocol.METHOD_TAKE_IN, (from, in, to) -> {
            int shard = in.getInt();
            byte[] command = new byte[in.remaining()];
            in.get(command);
            moves.takeIn(shard, command, replyTo(to));
        });
        answer(OwnershipProtocol.METHOD_DROP, (from, in, to) -> moves.drop(in.getInt(), in.getLong(), replyTo(to)));
        answer(
                OwnershipProtocol.METHOD_FENCE,
                (from, in, to) -> owners.fence(in.getInt(), in.getLong(), in.getLong(), replyTo(to)));
        handlers.forEach(register);
    }

    /** From now on no leadership is handed to this node. */
    void refuseLeaderships() {
        refusing = true;
    }

    private void answer(int method, RpcHandler handler) {
        if (handlers.put(method, handler) != null) {
            throw new IllegalStateException("method " + method + " is answered twice");
        }
    }

    /** Asks {@code leader} for the progress of the replicas; null if it does not lead or does not answer. */
    public @Nullable List<ReplicaInfo> replication(String leader, int shard, long deadlineNanos) {
        byte[] request = ByteWriter.encode(out -> out.putInt(shard));
        byte[] answer = ask(leader, METHOD_REPLICATION, request, deadlineNanos);
        if (answer == null || answer.length == 0 || answer[0] == 0) {
            return null;
        }
        return ByteReader.decodeNext(
                "the answer of node " + leader,
                ByteBuffer.wrap(answer).position(1),
                in -> List.copyOf(in.getList(in.getShort(), () -> readReplica(in))));
    }

    private static ReplicaInfo readReplica(ByteReader in) {
        return new ReplicaInfo(
                in.getText(),
                in.getBoolean(),
                in.getBoolean(),
                in.getLong(),
                in.getLong(),
                Duration.ofNanos(Math.max(0, in.getLong())));
    }

    /** Asks {@code leader} to hand the leadership to {@code target}; whether it leads and will try. */
    public boolean transfer(String leader, int shard, String target, long deadlineNanos) {
        byte[] name = target.getBytes(UTF_8);
        byte[] request = ByteWriter.encode(out -> out.putInt(shard).putRaw(name));
        byte[] answer = ask(leader, METHOD_TRANSFER, request, deadlineNanos);
        return answer != null && answer.length == 1 && answer[0] == 1;
    }

    /** Asks {@code leader} to bring a change of a shard's replicas forward; null if it does not answer. */
    public @Nullable Answer change(String leader, ReplicaProtocol.Change change, long deadlineNanos) {
        byte[] answer = ask(leader, ReplicaProtocol.METHOD_CHANGE, change.encode(), deadlineNanos);
        return changed(answer);
    }

    /**
     * Asks {@code leader} to split a shard, with the members that it has then as those of the new one; null if it does
     * not answer. Asking again is harmless.
     *
     * @param expectedEpoch of the shard's ownership before
     * @param epoch of the shard's ownership after
     * @param firstSlot the first slot of the new shard, which gets all from there on
     */
    public @Nullable Answer split(
            String leader,
            int shard,
            long expectedEpoch,
            long epoch,
            int firstSlot,
            int child,
            long childEpoch,
            long deadlineNanos) {
        byte[] request =
                new OwnershipProtocol.Split(shard, expectedEpoch, epoch, firstSlot, child, childEpoch).encode();
        byte[] answer = ask(leader, OwnershipProtocol.METHOD_SPLIT, request, deadlineNanos);
        return changed(answer);
    }

    /** Asks {@code leader} what a shard owns, linearizably; null if it does not lead or does not answer. */
    public OwnershipProtocol.@Nullable Owned ownership(String leader, int shard, long deadlineNanos) {
        byte[] request = ByteWriter.encode(out -> out.putInt(shard));
        byte[] answer = ask(leader, OwnershipProtocol.METHOD_OWNERSHIP, request, deadlineNanos);
        return answer == null || answer.length == 0 ? null : OwnershipProtocol.Owned.decode(answer);
    }

    /**
     * Asks {@code leader} how far a shard's first slots fit into a piece: the text is the last of them if it is done.
     */
    public @Nullable Answer measure(String leader, int shard, int first, long deadlineNanos) {
        byte[] request = ByteWriter.encode(out -> out.putInt(shard).putShort(first));
        return changed(ask(leader, OwnershipProtocol.METHOD_MEASURE, request, deadlineNanos));
    }

    /** Asks {@code leader} to give slots of its shard away; null if it does not answer. Asking again is harmless. */
    public @Nullable Answer give(String leader, OwnershipProtocol.Give request, long deadlineNanos) {
        return changed(ask(leader, OwnershipProtocol.METHOD_GIVE, request.encode(), deadlineNanos));
    }

    /**
     * Asks {@code leader}, of the shard that gave slots away, to have them taken in; null if that takes longer. Asking
     * again is harmless.
     */
    public @Nullable Answer absorb(String leader, OwnershipProtocol.Absorb request, long deadlineNanos) {
        return changed(ask(leader, OwnershipProtocol.METHOD_ABSORB, request.encode(), deadlineNanos));
    }

    /** Asks {@code leader} to delete what its shard gave away in {@code epoch}; null if it does not answer. */
    public @Nullable Answer drop(String leader, int shard, long epoch, long deadlineNanos) {
        byte[] request = ByteWriter.encode(out -> out.putInt(shard).putLong(epoch));
        return changed(ask(leader, OwnershipProtocol.METHOD_DROP, request, deadlineNanos));
    }

    /**
     * Asks {@code leader} to see to it that no change of what a shard owns that expects {@code expectedEpoch} happens
     * any more; null if it does not answer.
     *
     * @param epoch of the shard's ownership afterwards, unless it has changed already
     */
    public @Nullable Answer fence(String leader, int shard, long expectedEpoch, long epoch, long deadlineNanos) {
        byte[] request = ByteWriter.encode(
                out -> out.putInt(shard).putLong(expectedEpoch).putLong(epoch));
        return changed(ask(leader, OwnershipProtocol.METHOD_FENCE, request, deadlineNanos));
    }

    /** Asks {@code node} to delete its replica of a shard that is gone, for good; null if it does not answer. */
    public @Nullable Answer removeShard(String node, int shard, long deadlineNanos) {
        byte[] request = ByteWriter.encode(out -> out.putInt(shard));
        return changed(ask(node, OwnershipProtocol.METHOD_REMOVE, request, deadlineNanos));
    }

    private static @Nullable Answer changed(byte @Nullable [] answer) {
        return answer == null ? null : ReplicaProtocol.answer(ByteBuffer.wrap(answer));
    }

    private static Consumer<Answer> replyTo(Responder responder) {
        return answer -> responder.reply(ReplicaProtocol.encode(answer));
    }

    /** Null if the node does not answer within a second. */
    public byte @Nullable [] ask(String node, int method, byte[] request, long deadlineNanos) {
        CompletableFuture<byte[]> future = new CompletableFuture<>();
        long nanos = Math.max(1, Math.min(deadlineNanos - waiting.nanos(), 1_000_000_000L));
        RpcHandler handler = node.equals(self) ? handlers.get(method) : null;
        if (handler != null) {
            Responder responder = Responders.to(future);
            handler.handle(self, ByteBuffer.wrap(request), responder);
        } else {
            calls.call(node, method, request, nanos, new RpcCallback() {
                @Override
                public void success(ByteBuffer answer) {
                    byte[] bytes = new byte[answer.remaining()];
                    answer.get(bytes);
                    future.complete(bytes);
                }

                @Override
                public void failure(RpcFailure failure) {
                    future.completeExceptionally(new IOException(failure.name()));
                }
            });
        }
        try {
            return waiting.get(future, nanos);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return null;
        } catch (ExecutionException | TimeoutException e) {
            return null; // the caller asks again until its deadline
        }
    }

    private void onReplication(String from, ByteBuffer payload, Responder responder) {
        ShardHost shard = payload.remaining() == 4 ? shards.get(payload.getInt()) : null;
        if (shard == null) {
            responder.reply(NO);
            return;
        }
        Runnable answer =
                () -> responder.reply(progress(shard.group(), shard.loop().nowNanos()));
        shard.loop().execute(() -> shard.group().whenProgressIsCurrent(answer));
    }

    private byte[] progress(ReplicaGroup group, long nowNanos) {
        ReplicaStatus status = group.status();
        if (status.role() != Role.LEADER) {
            return NO;
        }
        List<PeerProgress> progress = group.progress();
        return ByteWriter.encode(out -> {
            out.putByte(1);
            out.putShort(progress.size() + 1);
            out.putText(self);
            out.putBoolean(true);
            out.putBoolean(true);
            out.putLong(status.lastIndex());
            out.putLong(status.commitIndex());
            out.putLong(0);
            for (PeerProgress peer : progress) {
                out.putText(MemberId.node(peer.peer()));
                out.putBoolean(false);
                out.putBoolean(peer.voter());
                out.putLong(kept(peer, changes.isLost(peer.peer()), status.commitIndex()));
                out.putLong(status.commitIndex());
                out.putLong(nowNanos - peer.lastContactNanos());
            }
        });
    }

    /**
     * How much a member has for sure, whatever it acknowledged once.
     *
     * @param lost whether the data directory that it was in is lost
     */
    static long kept(PeerProgress peer, boolean lost, long commitIndex) {
        if (lost) {
            return 0;
        }
        // One that does not remember lacks something of what it had not synced.
        return peer.remembers() ? peer.matchIndex() : Math.min(peer.matchIndex(), commitIndex - 1);
    }

    private void onChange(String from, ByteBuffer payload, Responder responder) {
        changes.ask(ReplicaProtocol.Change.decode(payload), replyTo(responder));
    }

    private void onSplit(String from, ByteBuffer payload, Responder responder) {
        owners.split(OwnershipProtocol.Split.decode(payload), replyTo(responder));
    }

    private void onOwnership(String from, ByteBuffer payload, Responder responder) {
        owners.ownership(payload.getInt(), answer -> responder.reply(answer == null ? NOTHING : answer.encode()));
    }

    private void onTransfer(String from, ByteBuffer payload, Responder responder) {
        ShardHost shard = payload.remaining() > 4 ? shards.get(payload.getInt()) : null;
        if (shard == null) {
            responder.reply(NO);
            return;
        }
        byte[] name = new byte[payload.remaining()];
        payload.get(name);
        String target = new String(name, UTF_8);
        if (shard.group().status().role() != Role.LEADER) {
            responder.reply(NO);
            return;
        }
        // Its log is known here, but not how much of that it has applied: before it has it can serve nobody.
        byte[] request = ByteWriter.encode(out -> out.putInt(shard.group().groupId()));
        calls.call(target, METHOD_APPLIED, request, APPLIED_TIMEOUT_NANOS, new RpcCallback() {
            @Override
            public void success(ByteBuffer answer) {
                long applied = answer.remaining() == Long.BYTES ? answer.getLong() : -1;
                shard.loop()
                        .executeUnlessEnded(() ->
                                responder.reply(shard.group().leadership().transferTo(target, applied) ? YES : NO));
            }

            @Override
            public void failure(RpcFailure failure) {
                responder.reply(NO);
            }
        });
    }

    private void onApplied(String from, ByteBuffer payload, Responder responder) {
        ShardHost shard = payload.remaining() == 4 ? shards.get(payload.getInt()) : null;
        ReplicaStatus status = shard == null ? null : shard.group().status();
        long applied = refusing || status == null || status.failed() || status.stateLost() ? -1 : status.appliedIndex();
        responder.reply(ByteWriter.encode(out -> out.putLong(applied)));
    }
}
