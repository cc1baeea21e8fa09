package io.elastickv.embedded.internal.node;

import io.elastickv.api.NodeInfo;
import io.elastickv.embedded.internal.lifecycle.shipping.LogSource;
import io.elastickv.embedded.internal.node.base.Peers;
import io.elastickv.embedded.internal.raft.contract.ReplicaStatus;
import io.elastickv.embedded.internal.replicas.replica.LocalShard;
import io.elastickv.embedded.internal.routing.RouteTable;
import io.elastickv.embedded.internal.routing.Router;
import io.elastickv.embedded.internal.routing.ShardRoute;
import io.elastickv.embedded.internal.shared.MeetingStore;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether each shard serves (ADR 0103). A leader announces the outages that only the leader can see, so that
 * nodes without calls know them too. The node's own unanswered requests reveal all other outages. Thread-safe.
 */
public final class ShardHealth {

    /** How long requests may fail or stay unanswered before the node reports a problem. */
    public record Patience(long nanos) {
        /** The default is longer than an election, and than the repetition of a lost request. */
        static final Patience DEFAULT = new Patience(3_000_000_000L);
    }

    static final long TICK_MILLIS = 500;

    /** The attribute of a node whose disk completes no writes. */
    static final String STUCK_DISK = "elastickv.stuck-disk";

    /** The attribute with a node's {@link #loss}. */
    static final String LOSS = "elastickv.loss";

    /** The attribute that says why a node cannot use its meeting place. */
    static final String MEETING_TROUBLE = "elastickv.meeting-trouble";

    private static final String ATTRIBUTE = "elastickv.outages";

    /** A text in a status has at most 65,535 bytes. */
    private static final int MAX_ANNOUNCED_LENGTH = 60_000;

    /** A character takes up to three bytes. */
    private static final int MAX_LOSS_LENGTH = 20_000;

    /** A leader's uncommitted entry, and the time at which a tick first saw the entry. */
    private record Uncommitted(long term, long commitIndex, long sinceNanos) {
        boolean remainsIn(ReplicaStatus status) {
            return status.term() == term && status.commitIndex() == commitIndex;
        }
    }

    private final ServiceContext context;
    private final Router router;
    private final Function<String, Map<String, String>> attributesOfPeer;
    private final Predicate<String> unresponsive;
    private final Predicate<LocalShard> waitsForMeetingPlace;
    private final long patienceNanos;
    private volatile Map<Integer, Uncommitted> uncommitted = Map.of();
    private volatile Set<Integer> suspected = Set.of();
    private volatile Supplier<@Nullable String> loss = () -> null;

    /**
     * Creates the check.
     *
     * @param attributesOfPeer returns the attributes of another node, which are empty while that node is unreachable
     * @param unresponsive tests whether a node that is connected does not answer this node
     * @param waitsForMeetingPlace tests whether a local leader's writes need a meeting place that is unavailable
     */
    public ShardHealth(
            ServiceContext context,
            Function<String, Map<String, String>> attributesOfPeer,
            Predicate<String> unresponsive,
            Predicate<LocalShard> waitsForMeetingPlace) {
        this.context = context;
        this.router = context.router();
        this.attributesOfPeer = attributesOfPeer;
        this.unresponsive = unresponsive;
        this.waitsForMeetingPlace = waitsForMeetingPlace;
        this.patienceNanos = context.config()
                .environment()
                .adapt(Patience.class, Patience.DEFAULT)
                .nanos();
    }

    /** Sets the source of {@link #loss}. */
    void reportLossesOf(Supplier<@Nullable String> source) {
        loss = source;
    }

    /** Returns the lost majority that this node has reported, with the way out. */
    Optional<String> loss() {
        return Optional.ofNullable(loss.get());
    }

    /** Returns whether calls on this node keep failing, whichever shards they use. */
    boolean callsKeepFailing() {
        return router.outcomes().failures.lengthNanos(router.scheduler().nanoTime()) >= patienceNanos;
    }

    /** Returns why a shard with the given leader does not serve, or null if it serves. */
    @Nullable
    ShardOutage outageOf(ShardRoute route, @Nullable String leader) {
        LocalShard host = context.shards().get(route.id());
        if (host != null && host.group().status().failed()) {
            return ShardOutage.REPLICA_FAILED;
        } else if (router.isShutDown()) {
            return ShardOutage.STOPPED;
        } else if (leader == null) {
            return ShardOutage.NO_LEADER;
        } else if (router.isHeld()) {
            return ShardOutage.RESTORING;
        }
        long nowNanos = router.scheduler().nanoTime();
        ShardOutage known =
                host != null && host.isLeader() ? asLeader(host, route, nowNanos) : announcedBy(leader, route.id());
        boolean unanswered = isOutOfReach(route, leader)
                || isSilent(route, nowNanos)
                || Math.max(route.reads.failingNanos(nowNanos), route.writes.failingNanos(nowNanos)) >= patienceNanos;
        return known == null && unanswered ? ShardOutage.NO_ANSWERS : known;
    }

    boolean reaches(NodeInfo node) {
        return node.state() == NodeInfo.State.UP && !unresponsive.test(node.name());
    }

    /** Any other replica could relay the requests to the leader. */
    private boolean isOutOfReach(ShardRoute route, String leader) {
        return unresponsive.test(leader)
                && route.replicas().stream()
                        .allMatch(unresponsive.or(context.config().name()::equals));
    }

    private boolean isSilent(ShardRoute route, long nowNanos) {
        return Math.max(route.reads.silentNanos(nowNanos), route.writes.silentNanos(nowNanos)) >= patienceNanos;
    }

    private @Nullable ShardOutage asLeader(LocalShard host, ShardRoute route, long nowNanos) {
        Uncommitted entry = uncommitted.get(route.id());
        if (waitsForMeetingPlace.test(host)) {
            return ShardOutage.MEETING_PLACE;
        } else if (!router.gate().isOpen()) {
            return ShardOutage.FENCED;
        } else if (entry != null
                && entry.remainsIn(host.group().status())
                && nowNanos - entry.sinceNanos >= patienceNanos) {
            return ShardOutage.NO_COMMITS;
        }
        return isSilent(route, nowNanos) ? ShardOutage.NO_ANSWERS : null;
    }

    private @Nullable ShardOutage announcedBy(String leader, int shard) {
        String announced = attributesOfPeer.apply(leader).get(ATTRIBUTE);
        if (announced == null || !announced.contains("(" + shard + " ")) {
            return null;
        }
        return Stream.of(ShardOutage.values())
                .filter(outage -> announced.contains(announcement(shard, outage)))
                .findFirst()
                .orElse(ShardOutage.NO_ANSWERS);
    }

    private static String announcement(int shard, ShardOutage outage) {
        return "(" + shard + " " + outage.name() + ")";
    }

    /** Checks the shards that this node leads, and returns whether that has changed the node's attributes. */
    boolean tick(Map<String, String> attributes) {
        RouteTable table = router.table();
        long nowNanos = router.scheduler().nanoTime();
        Map<Integer, Uncommitted> entries = new HashMap<>();
        Set<Integer> troubled = new HashSet<>();
        StringBuilder announced = new StringBuilder();
        context.shards().forEach((id, host) -> {
            ShardRoute route = table == null || !host.isLeader() ? null : table.ofShard(id);
            if (route == null) {
                return;
            }
            ReplicaStatus status = host.group().status();
            if (status.lastIndex() > status.commitIndex()) {
                Uncommitted before = uncommitted.get(id);
                entries.put(
                        id,
                        before != null && before.remainsIn(status)
                                ? before
                                : new Uncommitted(status.term(), status.commitIndex(), nowNanos));
            }
            ShardOutage outage = asLeader(host, route, nowNanos);
            if (outage != null) {
                troubled.add(id);
                // The announcement of a brief outage, as during a start, would outlast the outage.
                if (suspected.contains(id) && announced.length() < MAX_ANNOUNCED_LENGTH) {
                    announced.append(announcement(id, outage));
                }
            }
        });
        uncommitted = entries;
        suspected = troubled;
        String text = announced.toString();
        boolean diskChanged =
                announce(attributes, STUCK_DISK, router.gate().diskProblem().isPresent() ? "true" : "");
        boolean lossChanged = announce(
                attributes,
                LOSS,
                loss().filter(one -> one.length() < MAX_LOSS_LENGTH).orElse(""));
        MeetingStore place = context.config().deployment().meetingPlace();
        boolean placeFails =
                "false".equals(attributes.get(Peers.MEETS)) || attributes.containsKey(LogSource.CANNOT_SHIP);
        boolean placeChanged = announce(
                attributes,
                MEETING_TROUBLE,
                place != null && placeFails ? place.trouble().orElse("") : "");
        return announce(attributes, ATTRIBUTE, text) || diskChanged || lossChanged || placeChanged;
    }

    /** Sets an attribute, or removes it if the text is empty. Returns whether the attribute has changed. */
    private static boolean announce(Map<String, String> attributes, String name, String text) {
        return text.isEmpty() ? attributes.remove(name) != null : !text.equals(attributes.put(name, text));
    }
}
