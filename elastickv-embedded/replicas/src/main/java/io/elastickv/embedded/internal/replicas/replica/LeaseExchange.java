package io.elastickv.embedded.internal.replicas.replica;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.node.base.NodeStatus;
import io.elastickv.embedded.internal.node.base.Pace;
import io.elastickv.embedded.internal.node.base.Peers;
import io.elastickv.embedded.internal.raft.EventLoop;
import io.elastickv.embedded.internal.raft.GivenLeases;
import io.elastickv.embedded.internal.raft.HeldLeases;
import io.elastickv.embedded.internal.raft.MemberId;
import io.elastickv.embedded.internal.raft.core.model.NodeLeases;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.transport.Rpc;
import io.elastickv.embedded.internal.transport.RpcMethod;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Renews this node's node leases, and answers the renewals of other nodes (ADR 0088). Thread-safe.
 *
 * <pre>
 * request   version u8 = 1 | the epoch to return, or 0 to renew i64
 * answer    version u8 = 1 | epoch, or 0 for no lease i64 | the grantor's clock in milliseconds i64
 * </pre>
 */
public final class LeaseExchange implements NodeLeases {
    private static final int VERSION = 1;
    private static final RpcMethod<byte[]> LEASE = RpcMethod.raw(RpcMethods.NODE_LEASE, 250_000_000L);

    private final String self;
    private final Rpc rpc;
    private final Peers peers;
    private final EventLoop loop;
    private final GivenLeases given;
    private final HeldLeases held;

    /** Whether the next renewal is scheduled. Only the event loop writes this field. */
    private volatile boolean renewing;

    /** Creates the exchange, whose timer runs on {@code loop}. A node without {@code leaseReads} refuses all leases. */
    public LeaseExchange(NodeContext context, EventLoop loop) {
        NodeConfig config = context.config();
        Environment environment = config.environment();
        boolean enabled = config.consensus().leaseReads();
        this.rpc = context.channel().rpc();
        this.self = config.name();
        this.peers = context.peers();
        this.loop = loop;
        this.given = new GivenLeases(
                environment::nanoTime, enabled ? environment.random().nextLong() : 0);
        this.held = new HeldLeases(environment::nanoTime, config.wallMillis());
        rpc.register(RpcMethods.NODE_LEASE, (from, payload, responder) -> {
            long returned = ByteReader.decode(
                    "lease request", payload, in -> in.expectVersion(VERSION).getLong());
            given.takeBack(from, returned);
            // The cluster may continue without a fenced node, so no lease may rest on that node's grants.
            boolean renews = enabled
                    && returned == GivenLeases.NO_EPOCH
                    && context.router().gate().isOpen();
            long epoch = renews ? given.renew(from) : GivenLeases.NO_EPOCH;
            long millis = loop.wallMillis();
            responder.reply(
                    ByteWriter.encode(out -> out.putByte(VERSION).putLong(epoch).putLong(millis)));
        });
    }

    @Override
    public @Nullable Held heldFrom(String member) {
        Held lease = held.from(MemberId.node(member));
        if (!renewing) {
            loop.executeUnlessEnded(() -> {
                if (!renewing) {
                    renew(loop.nowNanos());
                }
            });
        }
        return lease;
    }

    private void renew(long nowNanos) {
        renewing = false;
        List<HeldLeases.Renewal> renewals = held.renewals();
        if (!renewals.isEmpty()) {
            loop.tickAt(this::renew, nowNanos + HeldLeases.RENEWAL_NANOS);
            renewing = true;
        }
        // Writes wait for every holder, so a slow node keeps its leases only while it receives hardly any writes.
        Pace pace = peers.pace(self);
        if (pace == null || !pace.slow() || pace.syncNanos() == Pace.UNKNOWN) {
            renewals.forEach(this::send);
        }
    }

    private void send(HeldLeases.Renewal renewal) {
        NodeStatus status = peers.liveStatus(renewal.node());
        if (status == null || !ClusterFeature.READ_LEASES.isIn(status.version())) {
            return;
        }
        LEASE.call(
                rpc,
                renewal.node(),
                request(GivenLeases.NO_EPOCH),
                reply -> reply.answer().ifPresent(answer -> {
                    ByteReader in = ByteReader.from(ByteBuffer.wrap(answer)).expectVersion(VERSION);
                    held.renewed(renewal, in.getLong(), in.getLong());
                }));
    }

    private static byte[] request(long returnedEpoch) {
        return ByteWriter.encode(out -> out.putByte(VERSION).putLong(returnedEpoch));
    }

    /** Returns this node's leases because the node is about to stop, so that no write waits for their end. */
    public void returnAll() {
        held.stop().forEach((node, epoch) -> LEASE.send(rpc, node, request(epoch)));
    }

    @Override
    public @Nullable Given givenTo(String member, long epoch) {
        return given.to(MemberId.node(member), epoch);
    }

    @Override
    public void leave(int group, List<Given> leases) {
        given.leave(group, leases);
    }

    @Override
    public List<Given> leftBy(int group) {
        return given.leftBy(group);
    }
}
