package io.elastickv.embedded.internal.lifecycle.membership;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.elastickv.api.ClusterEvent;
import io.elastickv.api.ClusterListener;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.node.base.EventDispatcher;
import io.elastickv.embedded.internal.node.base.NodeConfig;
import io.elastickv.embedded.internal.node.base.Peers;
import io.elastickv.embedded.internal.raft.MemberId;
import io.elastickv.embedded.internal.replicas.directory.ToolArguments;
import io.elastickv.embedded.internal.replicas.replica.NodeContext;
import io.elastickv.embedded.internal.replicas.replica.ShardMembers;
import io.elastickv.embedded.internal.routing.Router;
import io.elastickv.embedded.internal.routing.ShardRoute;
import io.elastickv.embedded.internal.transport.NodeChannel;
import io.elastickv.embedded.internal.transport.PeerAddress;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs one warning when this node has lacked the majority of some group for a while, and names the way out. A
 * disposable node also fires an event and stops being ready. Thread-safe.
 */
public final class MajorityWatch {

    public static final long CHECK_MILLIS = 500;

    private static final Logger LOG = LoggerFactory.getLogger(MajorityWatch.class);

    /** The delay is longer than the restart of a node with a volume usually takes. */
    private static final long DELAY_NANOS = 15_000_000_000L;

    /** The delay is longer than the survivor of two voters needs to continue alone. */
    private static final long DISPOSABLE_DELAY_NANOS = 5_000_000_000L;

    private static final long STALL_NANOS = 2_500_000_000L;
    private static final int STUCK_ELECTION_TIMEOUTS = 4;

    private final NodeConfig config;
    private final Environment environment;
    private final NodeChannel channel;
    private final Router router;
    private final Peers peers;
    private final EventDispatcher events;
    private final Membership membership;

    /** For how many checks each group has lacked both a leader and a voter. */
    private final Map<Integer, Integer> leaderlessChecks = new TreeMap<>();

    private volatile Set<Integer> stuck = Set.of();

    @GuardedBy("this")
    private long wholeNanos;

    @GuardedBy("this")
    private long checkedNanos;

    @GuardedBy("this")
    private boolean blocked;

    /** The earliest time at which to advise accepting a loss. */
    private long adviceNanos;

    private boolean advised;
    private volatile @Nullable String problem;
    private String loss = "";

    public MajorityWatch(NodeContext context, Membership membership) {
        this.environment = context.config().environment();
        this.wholeNanos = environment.nanoTime();
        this.checkedNanos = wholeNanos;
        this.adviceNanos = wholeNanos;
        this.config = context.config();
        this.channel = context.channel();
        this.router = context.router();
        this.peers = context.peers();
        this.events = context.events();
        this.membership = membership;
    }

    /** Returns the unreachable voters of each group of which this node reaches neither a leader nor a majority. */
    public Map<Integer, List<String>> missing() {
        return missing(stuck::contains);
    }

    /** A group for which {@code needsAll} holds counts as soon as it lacks a leader and any voter. */
    private Map<Integer, List<String>> missing(Predicate<Integer> needsAll) {
        Map<Integer, List<String>> missing = new TreeMap<>();
        membership.members().all().forEach((group, configuration) -> {
            ShardRoute route = router.route(group);
            String leader = route == null ? null : route.leader();
            if (route == null || (leader != null && peers.leads(leader, group))) {
                return;
            }
            List<String> away = configuration.voters().stream()
                    .filter(voter -> !isPresent(voter))
                    .map(MemberId::node)
                    .toList();
            if (!away.isEmpty()
                    && (2 * away.size() >= configuration.voters().size()
                            || (needsAll.test(group) && !config.name().equals(leader)))) {
                missing.put(group, away);
            }
        });
        return missing;
    }

    private boolean isPresent(String voter) {
        String node = MemberId.node(voter);
        String directory =
                node.equals(config.name()) ? membership.identities().nodeIdOf(node) : peers.liveDirectory(node);
        return directory != null && ShardMembers.isIn(voter, directory);
    }

    /**
     * Must be called every {@link #CHECK_MILLIS} while the node is in a cluster.
     *
     * @param lacksMeetingPlace whether the node cannot tell yet if anything is lost, because the meeting place is
     *     silent
     * @param expectsRecovery returns whether the groups are about to be rebuilt without a loss
     */
    public synchronized void check(boolean lacksMeetingPlace, BooleanSupplier expectsRecovery) {
        long now = environment.nanoTime();
        if (config.meets()) {
            findStuckGroups();
        }
        Map<Integer, List<String>> missing = missing();
        if (now - checkedNanos > STALL_NANOS || router.gate().diskProblem().isPresent()) {
            wholeNanos = now; // This process or its disk was stalled, so the silence of the others proves nothing.
        }
        checkedNanos = now;
        long delayNanos = config.deployment().disposable() ? DISPOSABLE_DELAY_NANOS : DELAY_NANOS;
        if (lacksMeetingPlace) {
            adviceNanos = now + delayNanos;
        }
        if (missing.isEmpty()) {
            wholeNanos = now;
            clear();
        } else if (now - wholeNanos >= delayNanos && !advised && !expectsRecovery.getAsBoolean()) {
            Set<String> nodes = new TreeSet<>();
            missing.values().forEach(nodes::addAll);
            String what = "the cluster has lost the majority of " + missing.size() + " of its "
                    + membership.members().all().size() + " Raft groups, because " + nodes
                    + " are unreachable or have lost their data";
            if (now - adviceNanos >= 0) {
                advised = true;
                raise(what, "Requests fail until these nodes return. If they are gone for good, " + wayOut(nodes));
            } else if (problem == null && lacksMeetingPlace) {
                raise(
                        what,
                        "The meeting place does not answer either. Restore the access to it first, because the"
                                + " survivor of two instances then continues with all data");
            }
        }
    }

    /**
     * Finds the groups that elect no leader although most of their known voters are present. That happens if a voter
     * dies while the removal of another voter is uncommitted, which only some replicas know.
     */
    private synchronized void findStuckGroups() {
        Set<Integer> leaderless = missing(group -> true).keySet();
        leaderlessChecks.keySet().retainAll(leaderless);
        long least = STUCK_ELECTION_TIMEOUTS
                * Math.max(1_000, config.consensus().electionTimeout().toMillis())
                / CHECK_MILLIS;
        leaderless.forEach(group -> leaderlessChecks.merge(group, 1, Integer::sum));
        leaderless.removeIf(group -> leaderlessChecks.getOrDefault(group, 0) < least);
        stuck = leaderless;
    }

    /** Must be called instead of {@link #check} while the node is not in a cluster. */
    public synchronized void skip() {
        wholeNanos = environment.nanoTime();
    }

    /** Reports why this node cannot enter its cluster without an operator, or that the obstacle is gone. */
    public synchronized void blocked(@Nullable String reason) {
        if (reason != null && problem == null) {
            raise(reason, "To continue, " + wayOut(Set.of()));
        } else if (reason == null && blocked) {
            clear();
        }
        blocked = reason != null;
    }

    private String wayOut(Set<String> nodes) {
        PeerAddress address = channel.localAddress();
        String connection = " --seeds " + address + " --host " + address.host();
        if (config.deployment().disposable() && config.deployment().meetingPlace() != null) {
            return "accept the loss of data with admin().acceptLoss or " + tool() + " accept-loss" + connection;
        }
        // The other nodes may have stopped because all volumes are older than the shipped log.
        String saving = config.deployment().meetingPlace() == null
                ? ""
                : "first run 'elastickv export-saved PLACE FILE', because the meeting place may have newer writes than"
                        + " the remaining nodes. Then start a new cluster from that file, or ";
        return saving + "accept the loss of data with admin().goOnWithout or " + tool()
                + " go-on-without --accept-loss " + String.join(" ", nodes) + connection;
    }

    /** Returns the advice up to the command's name. The operator does not know a generated secret. */
    private String tool() {
        Supplier<String> secret = config.deployment().generatedSecret();
        Path directory = config.storage().dataDirectory();
        if (secret == null || directory == null) {
            return "with: elastickv";
        }
        try {
            return "on this instance, as the application's user, with: elastickv "
                    + ToolArguments.write(directory, secret.get());
        } catch (IOException e) {
            LOG.debug("Cannot write the arguments for the tool.", e);
            return "set ELASTICKV_SHARED_SECRET to the field 'secret' of the meeting place's record 'cluster',"
                    + " and run: elastickv";
        }
    }

    private void raise(String what, String advice) {
        String description = what + ". " + advice;
        loss = what;
        problem = description;
        LOG.warn("node {}: {}", config.name(), description);
        if (config.deployment().disposable()) {
            events.fire(new ClusterEvent.MajorityLost(description));
        }
    }

    private void clear() {
        advised = false;
        if (problem != null) {
            problem = null;
            Path directory = config.storage().dataDirectory();
            if (directory != null) {
                ToolArguments.delete(directory);
            }
            LOG.info("node {}: the cluster is available again", config.name());
            if (config.deployment().disposable()) {
                events.fire(new ClusterEvent.MajorityRestored());
            }
        }
    }

    /** Returns the loss that a disposable node has reported, or null if there is none. */
    public synchronized @Nullable String outage() {
        return config.deployment().disposable() ? problem : null;
    }

    /** Returns the reported loss and the way out, or null if there is none. Unlike the other methods, never blocks. */
    public @Nullable String problem() {
        return problem;
    }

    /** Returns the loss that was last reported, without the way out. */
    public synchronized String loss() {
        return loss;
    }

    /** Adds a listener, and tells it about a loss that has already been reported. */
    public synchronized void subscribe(ClusterListener listener) {
        events.add(listener);
        String outage = outage();
        if (outage != null) {
            events.fireTo(listener, new ClusterEvent.MajorityLost(outage));
        }
    }
}
