package io.elastickv.embedded.internal.replicas.control;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.api.ReplicaInfo;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.placement.driver.Ownership;
import io.elastickv.embedded.internal.placement.load.MemoryReport;
import io.elastickv.embedded.internal.placement.plan.model.DataSize;
import io.elastickv.embedded.internal.raft.MemberId;
import io.elastickv.embedded.internal.raft.ReplicaGroup;
import io.elastickv.embedded.internal.raft.contract.ReplicaStatus;
import io.elastickv.embedded.internal.raft.core.model.PeerProgress;
import io.elastickv.embedded.internal.raft.core.model.Role;
import io.elastickv.embedded.internal.replicas.replica.NodeContext;
import io.elastickv.embedded.internal.replicas.replica.ShardHost;
import io.elastickv.embedded.internal.transport.Responder;
import io.elastickv.embedded.internal.transport.RpcHandler;
import io.elastickv.embedded.internal.transport.RpcMethod;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends and handles the control RPCs that are addressed to a shard's leader, such as requests for the replication
 * progress and for a leadership transfer.
 *
 * <pre>
 * replication: shard i32           response: is leader u8 | count u16 | each: node text, leader u8, voter u8,
 *                                            match i64, commit i64, ns since last contact i64
 * transfer:    shard i32 | target  response: is leader u8
 * applied:     shard i32           response: applied index i64, or -1 if the node has no usable replica or
 *                                            refuses to become leader
 * </pre>
 *
 * <p>This class also sends and handles requests of {@link ReplicaProtocol} and {@link OwnershipProtocol}.
 */
public final class ControlProtocol extends ControlClient {

    private static final RpcMethod<Long> APPLIED_INDEX = new RpcMethod<>(
            RpcMethods.APPLIED_INDEX, 500_000_000L, answer -> answer.remaining() == Long.BYTES ? answer.getLong() : -1);
    private static final byte[] NO = {0};
    private static final byte[] YES = {1};
    private static final byte[] NOTHING = {};

    private final String self;
    private final Map<Integer, ShardHost> shards;
    private final ReplicaChanges changes;
    private final OwnershipChanges owners;
    private final SlotMoves moves;
    private final Map<Integer, RpcHandler> handlers = new HashMap<>();
    private volatile boolean refusing;

    public ControlProtocol(NodeContext context, ReplicaChanges changes) {
        super(context.config().environment(), context.channel().rpc());
        this.changes = changes;
        this.self = context.config().name();
        this.shards = context.hosts();
        this.owners = new OwnershipChanges(self, shards);
        SlotMoves.Sizes sizes = environment().adapt(SlotMoves.Sizes.class, SlotMoves.Sizes.DEFAULTS);
        this.moves = new SlotMoves(owners, rpc, context.threads().readers(), sizes, context.version());
        answer(RpcMethods.REPLICATION_STATUS, this::onReplication);
        answer(RpcMethods.TRANSFER_LEADERSHIP, this::onTransfer);
        answer(RpcMethods.APPLIED_INDEX, this::onApplied);
        answer(
                RpcMethods.CHANGE_REPLICAS,
                (from, in, to) -> changes.ask(ReplicaProtocol.Change.decode(in), replyTo(to)));
        answer(RpcMethods.SPLIT, (from, in, to) -> owners.split(OwnershipProtocol.Split.decode(in), replyTo(to)));
        answer(RpcMethods.OWNERSHIP, this::onOwnership);
        answer(
                RpcMethods.MERGE_MEASURE,
                (from, in, to) -> moves.measure(in.getInt(), in.getShort() & 0xFFFF, replyTo(to)));
        answer(RpcMethods.MERGE_GIVE, (from, in, to) -> moves.give(OwnershipProtocol.Give.decode(in), replyTo(to)));
        answer(
                RpcMethods.MERGE_ABSORB,
                (from, in, to) -> moves.absorb(OwnershipProtocol.Absorb.decode(in), replyTo(to)));
        answer(RpcMethods.MERGE_TAKE_IN, (from, in, to) -> {
            int shard = in.getInt();
            byte[] command = ByteReader.from(in).getRest();
            moves.target().takeIn(shard, command, replyTo(to));
        });
        answer(RpcMethods.MERGE_CHECK_MEMORY, (from, in, to) -> {
            int shard = in.getInt();
            DataSize slots = ByteReader.decode("the size of a merge chunk", in, MemoryReport::readFootprint);
            moves.target().checkMemory(shard, slots, replyTo(to));
        });
        answer(RpcMethods.MERGE_DROP, (from, in, to) -> moves.drop(in.getInt(), in.getLong(), replyTo(to)));
        answer(
                RpcMethods.FENCE_EPOCH,
                (from, in, to) -> owners.fence(in.getInt(), in.getLong(), in.getLong(), replyTo(to)));
        handlers.forEach(rpc::register);
    }

    /** Makes this node refuse all further leadership transfers. */
    void refuseLeaderships() {
        refusing = true;
    }

    private void answer(int method, RpcHandler handler) {
        if (handlers.put(method, handler) != null) {
            throw new IllegalStateException("method " + method + " already has a handler");
        }
    }

    /**
     * Requests that {@code leader} split a shard. The new shard starts with the members that the parent has at that
     * time. The request is idempotent.
     *
     * @return the response, or null if the leader does not respond
     */
    public @Nullable Answer split(String leader, OwnershipProtocol.Split request, long deadlineNanos) {
        return changed(ask(leader, RpcMethods.SPLIT, request.encode(), deadlineNanos));
    }

    /**
     * Reads a shard's slot ownership from {@code leader} linearizably. Returns null if that node is not the leader or
     * does not respond.
     */
    public @Nullable Ownership ownership(String leader, int shard, long deadlineNanos) {
        byte[] request = ByteWriter.encode(out -> out.putInt(shard));
        byte[] answer = ask(leader, RpcMethods.OWNERSHIP, request, deadlineNanos);
        return answer == null || answer.length == 0 ? null : OwnershipProtocol.ownership(answer);
    }

    /**
     * Asks {@code leader} how many of the shard's slots one step of a merge can move, starting at slot {@code first}.
     * On success, the answer's text is the number of the last slot that fits into the step. Returns null if the leader
     * does not respond.
     */
    public @Nullable Answer measure(String leader, int shard, int first, long deadlineNanos) {
        byte[] request = ByteWriter.encode(out -> out.putInt(shard).putShort(first));
        return changed(ask(leader, RpcMethods.MERGE_MEASURE, request, deadlineNanos));
    }

    /**
     * Requests that the shard led by {@code leader} stop owning some slots, so that a merge can move them to another
     * shard. The request is idempotent. Returns null if the leader does not respond.
     */
    public @Nullable Answer give(String leader, OwnershipProtocol.Give request, long deadlineNanos) {
        return changed(ask(leader, RpcMethods.MERGE_GIVE, request.encode(), deadlineNanos));
    }

    /**
     * Asks the leader of a merge's source shard to send data to the target shard. The data belongs to the slots that
     * the source shard has already given up. The request is idempotent. Returns null if the transfer does not finish in
     * time.
     */
    public @Nullable Answer absorb(String leader, OwnershipProtocol.Absorb request, long deadlineNanos) {
        return changed(ask(leader, RpcMethods.MERGE_ABSORB, request.encode(), deadlineNanos));
    }

    /**
     * Asks {@code leader} to delete the data of the slots that its shard has handed to another shard in a merge.
     * Returns null if the leader does not respond.
     *
     * <p>{@code epoch} tells the shard which handover is meant. A shard's epoch is a counter that grows whenever the
     * shard's slots change. Pass the value that the counter had right after the shard gave up the slots.
     */
    public @Nullable Answer drop(String leader, int shard, long epoch, long deadlineNanos) {
        byte[] request = ByteWriter.encode(out -> out.putInt(shard).putLong(epoch));
        return changed(ask(leader, RpcMethods.MERGE_DROP, request, deadlineNanos));
    }

    /**
     * Asks {@code leader} to raise a shard's epoch, which is the version number of the shard's slot ownership. A
     * delayed split or merge step that still expects {@code expectedEpoch} is rejected from then on.
     *
     * @param epoch the shard's new ownership epoch, unless the epoch has already changed
     * @return the response, or null if the leader does not respond
     */
    public @Nullable Answer fence(String leader, int shard, long expectedEpoch, long epoch, long deadlineNanos) {
        byte[] request = ByteWriter.encode(
                out -> out.putInt(shard).putLong(expectedEpoch).putLong(epoch));
        return changed(ask(leader, RpcMethods.FENCE_EPOCH, request, deadlineNanos));
    }

    /**
     * Requests that {@code node} permanently delete its replica of a shard that was merged away. Returns null if the
     * node does not respond.
     */
    public @Nullable Answer removeShard(String node, int shard, long deadlineNanos) {
        byte[] request = ByteWriter.encode(out -> out.putInt(shard));
        return changed(ask(node, RpcMethods.REMOVE_REPLICA, request, deadlineNanos));
    }

    private static Consumer<Answer> replyTo(Responder responder) {
        return answer -> responder.reply(ReplicaProtocol.encode(answer));
    }

    private void onReplication(String from, ByteBuffer payload, Responder responder) {
        ShardHost shard = payload.remaining() == 4 ? shards.get(payload.getInt()) : null;
        if (shard == null) {
            responder.reply(NO);
            return;
        }
        // The event loop's cached time can be older than the request, which would shorten the followers' silence.
        Runnable answer =
                () -> responder.reply(progress(shard.group(), environment().nanoTime()));
        shard.loop().execute(() -> shard.group().members().whenProgressIsCurrent(answer));
    }

    private byte[] progress(ReplicaGroup group, long nowNanos) {
        ReplicaStatus status = group.status();
        if (status.role() != Role.LEADER) {
            return NO;
        }
        List<ReplicaInfo> replicas = new ArrayList<>();
        replicas.add(new ReplicaInfo(self, true, true, status.lastIndex(), status.commitIndex(), Duration.ZERO));
        for (PeerProgress peer : group.members().progress()) {
            replicas.add(new ReplicaInfo(
                    MemberId.node(peer.peer()),
                    false,
                    peer.voter(),
                    kept(peer, changes.isLost(peer.peer()), status.commitIndex()),
                    status.commitIndex(),
                    Duration.ofNanos(nowNanos - peer.lastResponseNanos())));
        }
        return encode(replicas);
    }

    @Override
    @Nullable
    RpcHandler localHandler(String node, int method) {
        return node.equals(self) ? handlers.get(method) : null;
    }

    /**
     * Returns the log index up to which a member is certain to still have all entries. Normally, the result is the
     * highest index that the member has acknowledged. The result can be lower if the member has lost data since then.
     *
     * @param lost whether the member's data directory was lost
     */
    static long kept(PeerProgress peer, boolean lost, long commitIndex) {
        if (lost) {
            return 0;
        }
        // A member that has lost unsynced entries must not appear to be up to date.
        return peer.remembers() ? peer.matchIndex() : Math.min(peer.matchIndex(), commitIndex - 1);
    }

    private void onOwnership(String from, ByteBuffer payload, Responder responder) {
        owners.ownership(
                payload.getInt(),
                answer -> responder.reply(answer == null ? NOTHING : OwnershipProtocol.encode(answer)));
    }

    private void onTransfer(String from, ByteBuffer payload, Responder responder) {
        ShardHost shard = payload.remaining() > 4 ? shards.get(payload.getInt()) : null;
        if (shard == null || !shard.isLeader()) {
            responder.reply(NO);
            return;
        }
        String target = new String(ByteReader.from(payload).getRest(), UTF_8);
        // Before transferring the leadership, ask the intended successor how much of the log it has applied. A new
        // leader cannot serve requests until it has applied its log. The current leader knows only which entries the
        // successor has stored, not which entries the successor has applied.
        byte[] request = ByteWriter.encode(out -> out.putInt(shard.groupId()));
        Consumer<Long> transfer = applied -> shard.loop()
                .executeUnlessEnded(
                        () -> responder.reply(shard.group().leadership().transferTo(target, applied) ? YES : NO));
        APPLIED_INDEX.call(
                rpc, target, request, reply -> reply.answer().ifPresentOrElse(transfer, () -> responder.reply(NO)));
    }

    private void onApplied(String from, ByteBuffer payload, Responder responder) {
        ShardHost shard = payload.remaining() == 4 ? shards.get(payload.getInt()) : null;
        ReplicaStatus status = shard == null ? null : shard.group().status();
        long applied = refusing || status == null || status.failed() || status.stateLost() ? -1 : status.appliedIndex();
        responder.reply(ByteWriter.encode(out -> out.putLong(applied)));
    }
}
