package io.elastickv.embedded.internal.lifecycle.shipping;

import io.elastickv.api.SlotRange;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.OwnershipCommand;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.common.WaitMode;
import io.elastickv.embedded.internal.lifecycle.shipping.ShippingProtocol.Chunk;
import io.elastickv.embedded.internal.lifecycle.shipping.ShippingProtocol.NodeReport;
import io.elastickv.embedded.internal.lifecycle.shipping.ShippingProtocol.Read;
import io.elastickv.embedded.internal.lifecycle.shipping.ShippingProtocol.ReplicaReport;
import io.elastickv.embedded.internal.lifecycle.shipping.ShippingProtocol.Shipped;
import io.elastickv.embedded.internal.lifecycle.shipping.ShippingProtocol.Split;
import io.elastickv.embedded.internal.lifecycle.shipping.ShippingProtocol.Survey;
import io.elastickv.embedded.internal.lifecycle.shipping.stored.LogItems;
import io.elastickv.embedded.internal.node.base.NodeStatus;
import io.elastickv.embedded.internal.raft.EntryId;
import io.elastickv.embedded.internal.raft.ShippableLog;
import io.elastickv.embedded.internal.raft.ShippingGate;
import io.elastickv.embedded.internal.raft.ShippingGate.Offer;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.raft.core.model.EntryKind;
import io.elastickv.embedded.internal.raft.core.model.LogEntry;
import io.elastickv.embedded.internal.replicas.replica.NodeContext;
import io.elastickv.embedded.internal.replicas.replica.ShardHost;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.storage.checkpoint.GivenSlots;
import io.elastickv.embedded.internal.transport.Rpc;
import io.elastickv.embedded.internal.transport.RpcMethod;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Connects the local replicas to the node that ships the log. Runs on every data node. Thread-safe. */
public final class LogSource implements ShippingGate.Policy {
    /** The attribute in which a node announces the time of its last verification of the log. */
    public static final String VERIFIED = "elastickv.verified";

    /** The attribute of a node whose last survey has said that the log cannot be restored without a new base. */
    public static final String AWAITS_BASE = "elastickv.awaits-base";

    /** The attribute of a shipper whose attempts keep failing. The attribute ends when the log has caught up. */
    public static final String CANNOT_SHIP = "elastickv.cannot-ship";

    /** Shorter failures of the shipper are normal, for example during a change of leaders. */
    static final long QUIET_FAILURE_NANOS = 5_000_000_000L;

    private static final RpcMethod<Boolean> OFFER = RpcMethod.confirmed(RpcMethods.LOG_OFFER, 1_000_000_000L);
    private static final byte[] NOTHING = {};

    private final NodeContext context;
    private final Environment environment;
    private final WaitPolicy policy;
    private final WaitRule rule;
    private final AtomicLong caughtUpNanos;
    private final AtomicLong verifiedMillis = new AtomicLong();

    private volatile Map<String, String> attributes = new ConcurrentHashMap<>();

    /** The other node that has sent the last survey. */
    volatile @Nullable String remoteShipper;

    /** Whether the log may have entries that this node has appended since its start. */
    volatile boolean mayBeShipped;

    /** Receives the offers while this node ships. */
    volatile @Nullable Offers localShipper;

    public LogSource(NodeContext context) {
        this.context = context;
        this.environment = context.config().environment();
        this.policy = new WaitPolicy(context);
        this.rule = new WaitRule(context, policy);
        this.caughtUpNanos = new AtomicLong(environment.nanoTime());
        Rpc rpc = context.channel().rpc();
        rpc.register(RpcMethods.LOG_SURVEY, (from, payload, responder) -> {
            remoteShipper = from;
            mayBeShipped = true;
            survey(
                    ShippingProtocol.decode(payload, Survey::read),
                    report -> responder.reply(ShippingProtocol.encode(report)));
        });
        rpc.register(
                RpcMethods.LOG_READ,
                (from, payload, responder) -> read(
                        ShippingProtocol.decode(payload, Read::read),
                        chunk -> responder.reply(ShippingProtocol.encode(chunk))));
        rpc.register(RpcMethods.LOG_SHIPPED, (from, payload, responder) -> {
            shipped(ShippingProtocol.decode(payload, Shipped::read));
            responder.reply(NOTHING);
        });
        rpc.register(RpcMethods.LOG_OFFER, (from, payload, responder) -> {
            Offers local = localShipper;
            // A node without a status may be a dismissed one.
            if (local != null
                    && context.peers().liveStatus(from) != null
                    && !context.peers().isDismissed(from)) {
                local.add(from, ShippingProtocol.decode(payload, ShippingProtocol::readOffer));
            }
            responder.reply(NOTHING);
        });
    }

    /** Sets the node's attributes, in which this object maintains {@link #AWAITS_BASE} and {@link #CANNOT_SHIP}. */
    public void announceIn(Map<String, String> nodeAttributes) {
        attributes = nodeAttributes;
    }

    public WaitRule rule() {
        return rule;
    }

    @Override
    public Optional<Configuration> decideWaiting(Configuration now, Configuration next) {
        return rule.decide(now, next);
    }

    public WaitPolicy policy() {
        return policy;
    }

    @Override
    public WaitMode mode() {
        return policy.inForce();
    }

    @Override
    public boolean ships() {
        return policy.ships();
    }

    @Override
    public void offer(Offer offer) {
        Offers local = localShipper;
        String remote = remoteShipper;
        if (local != null) {
            local.add(context.config().name(), offer);
        } else if (remote != null) {
            OFFER.send(context.channel().rpc(), remote, ShippingProtocol.encodeOffer(offer));
        }
    }

    /** Returns how long ago the meeting place was last known to have all committed entries. */
    public Duration lag() {
        long sinceNanos = caughtUpNanos.get();
        return Duration.ofNanos(environment.nanoTime() - sinceNanos);
    }

    /** Returns the latest time of a verification that this node has completed, or has learned of. */
    public Optional<Instant> lastVerification() {
        for (String node : context.peers().others()) {
            NodeStatus status = context.peers().lastStatus(node);
            String announced = status == null ? "" : status.attributes().getOrDefault(VERIFIED, "");
            if (announced.matches("\\d{1,18}")) {
                verified(Long.parseLong(announced));
            }
        }
        return Optional.of(verifiedMillis.get()).filter(millis -> millis > 0).map(Instant::ofEpochMilli);
    }

    void verified(long millis) {
        verifiedMillis.accumulateAndGet(millis, Math::max);
    }

    void caughtUp(long nanos) {
        caughtUpNanos.accumulateAndGet(nanos, (known, other) -> other - known > 0 ? other : known);
        if (environment.nanoTime() - nanos < QUIET_FAILURE_NANOS) {
            attributes.remove(CANNOT_SHIP);
        }
    }

    void shippingKeepsFailing() {
        attributes.put(CANNOT_SHIP, "true");
    }

    void shipped(Shipped shipped) {
        if (shipped.restorable()) {
            caughtUp(environment.nanoTime() - TimeUnit.MILLISECONDS.toNanos(shipped.lagMillis()));
            attributes.remove(AWAITS_BASE);
        } else if (!shipped.last().isEmpty()) { // The surveys of a cut say nothing about the log.
            attributes.put(AWAITS_BASE, "true");
        }
        shipped.last().forEach((group, last) -> {
            ShardHost host = context.hosts().get(group);
            if (host != null) {
                host.loop().executeUnlessEnded(() -> host.group().shipping().shipped(last, shipped.restorable()));
            }
        });
    }

    void survey(Survey survey, Consumer<NodeReport> answer) {
        // The promise is read first, so that each replica reports a state in which the promise holds.
        WaitMode promised = policy.promised();
        if (survey.holdMillis() == 0) {
            context.peers().others().forEach(policy::remember);
        }
        shipped(survey.shipped());
        List<ShardHost> hosts = List.copyOf(context.hosts().values());
        Queue<ReplicaReport> reports = new ConcurrentLinkedQueue<>();
        AtomicInteger open = new AtomicInteger(hosts.size() + 1);
        Runnable done = () -> {
            if (open.decrementAndGet() == 0) {
                answer.accept(new NodeReport(
                        Objects.requireNonNull(context.directory()).nodeId(), promised, List.copyOf(reports)));
            }
        };
        for (ShardHost host : hosts) {
            ShippingGate gate = host.group().shipping();
            Runnable report = () -> {
                if (host.group().serves()) {
                    reports.add(reportOf(host, survey.shipped().last().get(host.groupId())));
                }
                done.run();
            };
            host.loop().executeUnlessEnded(() -> {
                if (survey.holdMillis() > 0) {
                    gate.hold(TimeUnit.MILLISECONDS.toNanos(survey.holdMillis()), report);
                } else {
                    report.run();
                    gate.resume();
                }
            });
        }
        done.run();
    }

    private static ReplicaReport reportOf(ShardHost host, @Nullable EntryId shipped) {
        ShippingGate gate = host.group().shipping();
        ShardStateMachine.Ownership ownership = host.stateMachine().ownership();
        GivenSlots given = ownership.given();
        return new ReplicaReport(
                host.groupId(),
                host.member(),
                gate.term(),
                shipped != null && gate.log().hasReached(shipped),
                host.checkpoints().liveBytes(),
                ownership.slots().ranges(),
                given == null
                        ? List.of()
                        : List.of(new SlotRange(
                                given.slots().first(), given.slots().last())),
                gate.lead());
    }

    void read(Read request, Consumer<Chunk> answer) {
        ShardHost host = context.hosts().get(request.group());
        if (host == null) {
            answer.accept(Chunk.empty(request, false));
            return;
        }
        ShippableLog log = host.group().shipping().log();
        host.loop().executeUnlessEnded(() -> {
            if (!host.group().serves() || !log.contains(request.after())) {
                answer.accept(Chunk.empty(request, host.group().serves()));
                return;
            }
            log.read(request.after().index() + 1, request.toIndex(), entries -> {
                try {
                    answer.accept(
                            entries.isEmpty() || !log.contains(request.after())
                                    ? Chunk.empty(request, false)
                                    : chunkOf(request.group(), entries, log));
                } catch (OutOfMemoryError e) {
                    answer.accept(Chunk.empty(request, false)); // The replica must not fail, and the read is repeated.
                }
            });
        });
    }

    private static Chunk chunkOf(int group, List<LogEntry> entries, ShippableLog log) {
        List<byte[]> commands = new ArrayList<>(entries.size());
        List<Split> splits = new ArrayList<>();
        for (LogEntry entry : entries) {
            boolean isCommand = entry.kind() == EntryKind.COMMAND;
            commands.add(isCommand ? entry.payload() : NOTHING);
            OwnershipCommand.SplitShard split = isCommand ? CommandCodec.splitIn(entry.payload()) : null;
            if (split != null) {
                splits.add(new Split(split.newShard(), entry.index(), Configuration.decode(split.configuration())));
            }
        }
        long first = entries.get(0).index();
        return new Chunk(
                false,
                log.idOf(first + entries.size() - 1),
                ByteWriter.encode(LogItems.run(group, first, commands)),
                splits);
    }
}
