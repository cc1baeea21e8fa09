package io.elastickv.embedded.internal.replicas.control;

import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.common.Answer.State;
import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.node.base.Peers;
import io.elastickv.embedded.internal.node.base.Tasks;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.placement.catalog.Member;
import io.elastickv.embedded.internal.placement.catalog.ReplicaKey;
import io.elastickv.embedded.internal.raft.MemberId;
import io.elastickv.embedded.internal.raft.ReplicaGroup;
import io.elastickv.embedded.internal.raft.contract.MembershipCallback;
import io.elastickv.embedded.internal.raft.contract.ReplicaStatus;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.raft.core.model.MemberChange;
import io.elastickv.embedded.internal.raft.core.model.PeerProgress;
import io.elastickv.embedded.internal.raft.core.model.Role;
import io.elastickv.embedded.internal.replicas.control.ReplicaProtocol.Made;
import io.elastickv.embedded.internal.replicas.directory.Identities;
import io.elastickv.embedded.internal.replicas.directory.SplitOrigin;
import io.elastickv.embedded.internal.replicas.replica.ShardHost;
import io.elastickv.embedded.internal.replicas.replica.ShardMembers;
import io.elastickv.embedded.internal.transport.RpcMethod;
import io.elastickv.embedded.internal.transport.RpcReply;
import io.elastickv.embedded.internal.transport.RpcSender;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Changes the members of the Raft groups that this node leads, one step at a time. Thread-safe and non-blocking.
 *
 * <p>This class stores no progress between steps. Instead, {@link ChangePlanner} derives each step from the group's
 * current configuration. If a leader change, a lost message or a crash interrupts a step, the step is simply repeated.
 */
public final class ReplicaChanges {

    private static final Logger LOG = LoggerFactory.getLogger(ReplicaChanges.class);
    private static final RpcMethod<Made> CREATE =
            new RpcMethod<>(RpcMethods.CREATE_REPLICA, 5_000_000_000L, ReplicaChanges::decodeMade);
    /**
     * Only every fifth call of {@link #repair} looks for nodes that have not created their replica of a newly split-off
     * shard. A node normally creates that replica by itself soon after the split, so there is no hurry.
     */
    private static final int MISSING_CHECK_PASSES = 5;

    /** Decides whether a node has room for a new replica. */
    public interface Admission {

        /** Admits every replica. */
        Admission UNLIMITED = (leader, node, restores, outcome) -> outcome.accept(Answer.DONE);

        /**
         * Asks {@code node} to accept a new replica of the shard whose leading replica is {@code leader}. Must not
         * block.
         *
         * @param restores whether the node is already a member of the group and has lost its data
         * @param outcome called once, on any thread
         */
        void request(ShardHost leader, String node, boolean restores, Consumer<Answer> outcome);
    }

    private final String self;
    private final Map<Integer, ShardHost> shards;
    private final Identities identities;
    private final Peers peers;
    private final RpcSender<String> calls;
    private final Admission admission;
    private final long silenceNanos;

    /** The shards for which a replica is being created. */
    private final Set<Integer> making = ConcurrentHashMap.newKeySet();

    /** The reason why the last step failed, by shard. */
    private final Map<Integer, String> lastProblems = new ConcurrentHashMap<>();

    private final MemoryRefusals refusals;
    private final OrphanReplicas orphans = new OrphanReplicas();
    /** The number of calls of {@link #repair}. */
    private final AtomicInteger passes = new AtomicInteger();

    /**
     * Creates an instance that asks {@code admission} before it creates a replica.
     *
     * @param silenceNanos the time without a response after which a replica is considered unavailable; must be longer
     *     than the heartbeat interval
     */
    public ReplicaChanges(
            String self,
            Map<Integer, ShardHost> shards,
            Identities identities,
            Peers peers,
            RpcSender<String> calls,
            Admission admission,
            long silenceNanos) {
        this.admission = admission;
        this.refusals = new MemoryRefusals(self);
        this.silenceNanos = silenceNanos;
        this.self = self;
        this.shards = shards;
        this.identities = identities;
        this.peers = peers;
        this.calls = calls;
    }

    /** Takes the next repair step for every shard that this node leads. Call this method a few times per second. */
    public void repair() {
        int pass = passes.getAndIncrement();
        Map<String, String> directories = directories();
        Set<String> standby = standby(directories, "");
        for (ShardHost host : shards.values()) {
            ReplicaStatus status = host.group().status();
            if (status.role() == Role.LEADER
                    && ChangePlanner.needsRepair(status.committedConfiguration(), directories, standby)) {
                onLoop(host, () -> {
                    if (host.isLeader()) {
                        take(host, ChangePlanner.repair(observations(host, "")));
                    }
                });
            }
            if (pass % MISSING_CHECK_PASSES == 0
                    && host.origin().isSplitOff()
                    && status.role() == Role.LEADER
                    && !host.group().isQuiescent()) {
                onLoop(host, () -> makeMissing(host, pass / MISSING_CHECK_PASSES));
            }
        }
    }

    private void makeMissing(ShardHost host, int turn) {
        if (host.isLeader()) {
            List<ChangePlanner.Make> unmade = ChangePlanner.missingSinceSplit(
                    observations(host, ""), host.origin().members());
            if (!unmade.isEmpty()) {
                make(host, unmade.get(turn % unmade.size()));
            }
        }
    }

    /** Takes the next step of a requested change, and reports the progress to {@code answer}. */
    void ask(ReplicaProtocol.Change request, Consumer<Answer> answer) {
        ShardHost host = shards.get(request.shard());
        boolean taken = host != null && onLoop(host, () -> takeStep(host, request, answer));
        if (!taken) {
            answer.accept(Answer.noLeader(""));
        }
    }

    private void takeStep(ShardHost host, ReplicaProtocol.Change request, Consumer<Answer> answer) {
        if (!host.isLeader()) {
            answer.accept(Answer.noLeader(""));
            return;
        }
        ChangePlanner.LeaderView observations =
                observations(host, request.add() && !request.learner() ? request.node() : "");
        ChangePlanner.Step step = request.add()
                ? ChangePlanner.add(observations, request.node())
                : ChangePlanner.remove(observations, request.node(), request.leastVoters());
        if (step instanceof ChangePlanner.Answer known) {
            State state = known.state();
            String progress = request.add() && state != State.DONE ? progressOf(host, request.node()) : "";
            if (request.add() && state == State.LATER) {
                // Promote a learner that has caught up now, instead of at the next periodic repair.
                take(host, ChangePlanner.repair(observations));
            }
            answer.accept(new Answer(state, progress.isEmpty() ? known.why() : known.why() + "; " + progress));
            return;
        }
        String refusal = step instanceof ChangePlanner.Make
                ? refusals.recent(request.shard(), request.node(), host.loop().nowNanos())
                : null;
        if (refusal != null) {
            answer.accept(Answer.refused(refusal));
        } else {
            String problem = lastProblems.get(request.shard());
            take(host, step);
            answer.accept(Answer.later(problem == null ? "the change has started" : problem));
        }
    }

    /**
     * Handles a report that {@code node} has a replica of the shard but knows no leader. The node repeats the report
     * for as long as this is the case.
     */
    public void leaderless(String node, int shard) {
        ShardHost host = shards.get(shard);
        if (host == null || !host.isLeader()) {
            return;
        }
        onLoop(host, () -> {
            boolean isMember = host.group().members().configuration().members().stream()
                    .anyMatch(member -> MemberId.node(member).equals(node));
            if (host.isLeader()
                    && !isMember
                    && !making.contains(shard)
                    && orphans.isLasting(shard, node, host.loop().nowNanos())) {
                LOG.info(
                        "node {}: {}: node {} has a replica that is not a member of the group;"
                                + " marking the replica as removed, so that its node deletes it",
                        self,
                        GroupName.of(shard),
                        node);
                change(host, new MemberChange.Exclude(MemberId.of(node, "0")), () -> orphans.told(shard, node));
            }
        });
    }

    /** Proposes a configuration with the same members, so that the leader decides again whether the group waits. */
    public void renew(ShardHost host, Configuration committed) {
        onLoop(host, () -> {
            if (host.isLeader() && host.group().members().configuration().equals(committed)) {
                change(host, new MemberChange.Exclude(MemberId.of(self, "0")), () -> {});
            }
        });
    }

    /** Describes the progress of the snapshot transfer to {@code node}. Returns an empty string if there is none. */
    private static String progressOf(ShardHost host, String node) {

        return host.checkpoints().readers().progressOf(node, host.checkpoints().liveBytes());
    }

    /** Returns whether the data directory of {@code member} was lost. */
    boolean isLost(String member) {
        String nodeId = identities.nodeIdOf(MemberId.node(member));
        return nodeId != null && !ShardMembers.isIn(member, nodeId);
    }

    private Map<String, String> directories() {
        Map<String, String> directories = new HashMap<>();
        ClusterLayout layout = identities.layout();
        if (layout != null) {
            for (Member member : layout.members()) {
                String nodeId = layout.nodeIdOf(member.name());
                directories.put(member.name(), nodeId == null ? member.nodeId() : nodeId);
            }
        }
        return directories;
    }

    /** Returns the nodes whose learners stand by. A node that has sent no status yet may be disposable too. */
    private Set<String> standby(Map<String, String> directories, String wantedAsVoter) {
        Set<String> standby = new HashSet<>(directories.keySet());
        standby.removeIf(node -> node.equals(wantedAsVoter) || peers.disposableGraceMillis(node, 1) == 0);
        return standby;
    }

    private ChangePlanner.LeaderView observations(ShardHost host, String wantedAsVoter) {
        ReplicaGroup group = host.group();
        Map<String, String> directories = directories();
        Set<String> reachable = new HashSet<>();
        directories.forEach((node, nodeId) -> {
            if (node.equals(self) || nodeId.equals(peers.liveDirectory(node))) {
                reachable.add(node);
            }
        });
        Map<String, PeerProgress> progress = new HashMap<>();
        Set<String> heard = new HashSet<>(Set.of(host.member()));
        long nowNanos = host.loop().nowNanos();
        for (PeerProgress peer : group.members().progress()) {
            progress.put(peer.peer(), peer);
            if (peer.reachable() && nowNanos - peer.lastContactNanos() < silenceNanos) {
                heard.add(peer.peer());
            }
        }
        Configuration inEffect = group.members().configuration();
        boolean committed =
                inEffect.version() == group.status().committedConfiguration().version();
        return new ChangePlanner.LeaderView(
                inEffect, committed, directories, reachable, progress, heard, standby(directories, wantedAsVoter));
    }

    private void take(ShardHost host, ChangePlanner.Step step) {
        if (step instanceof ChangePlanner.Change change) {
            change(host, change.change(), () -> {});
        } else if (step instanceof ChangePlanner.Make make) {
            make(host, make);
        }
    }

    private void change(ShardHost host, MemberChange change, Runnable then) {
        int shard = host.groupId();
        host.group().members().change(change, new MembershipCallback() {
            @Override
            public void committed() {
                lastProblems.remove(shard);
                LOG.debug("node {}: {}: {} is committed", self, GroupName.of(shard), change);
                then.run();
            }

            @Override
            public void refused(String reason) {
                lastProblems.put(shard, reason);
                LOG.debug("node {}: {}: {} is refused: {}", self, GroupName.of(shard), change, reason);
            }

            @Override
            public void unknown() {
                LOG.debug(
                        "node {}: {}: the leadership was lost before {} was committed",
                        self,
                        GroupName.of(shard),
                        change);
            }
        });
    }

    /** Requests that a node create a replica, and then adds the replica as a learner. */
    private void make(ShardHost host, ChangePlanner.Make make) {
        int shard = host.groupId();
        String nodeId = identities.nodeIdOf(make.node());
        long nowNanos = host.loop().nowNanos();
        if (nodeId == null || refusals.recent(shard, make.node(), nowNanos) != null || !making.add(shard)) {
            return;
        }
        boolean restores = host.group().members().configuration().voters().stream()
                .anyMatch(member -> MemberId.node(member).equals(make.node()));
        admission.request(host, make.node(), restores, outcome -> {
            if (outcome.isDone()) {
                makeAdmitted(host, make, nodeId);
                return;
            }
            if (outcome.state() == State.REFUSED) {
                refusals.add(shard, make.node(), outcome.text(), restores, nowNanos);
            } else {
                recordProblem(shard, outcome.text());
            }
            making.remove(shard);
        });
    }

    private void makeAdmitted(ShardHost host, ChangePlanner.Make make, String nodeId) {
        int shard = host.groupId();
        SplitOrigin origin = host.origin().isSplitOff() ? host.origin() : null;
        byte[] request = new ReplicaProtocol.Make(
                        shard, nodeId, make.key(), origin, host.group().status().committedConfiguration())
                .encode();
        CREATE.call(calls, make.node(), request, reply -> onMade(host, make, nodeId, reply));
    }

    private void onMade(ShardHost host, ChangePlanner.Make make, String nodeId, RpcReply<Made> reply) {
        int shard = host.groupId();
        Made made = reply.value();
        if (made == null || !made.made()) {
            making.remove(shard);
            recordProblem(
                    shard,
                    made == null
                            ? reply.problem()
                            : "node " + make.node() + " did not create the replica: " + made.text());
            return;
        }
        // Add the new replica as a learner right away, because only the very next membership change can add it. For
        // example, if the group's Raft configuration has version 6, the replica's ID contains version 7, and only
        // configuration 7 may add that ID. If another change becomes configuration 7, the replica can never join.
        onLoop(host, () -> {
            making.remove(shard);
            join(host, make.node(), nodeId, ReplicaKey.parse(made.text()));
        });
    }

    private static Made decodeMade(ByteBuffer answer) {
        Made made = Made.decode(answer);
        // A malformed key must fail the decoding, and not the event loop.
        return made.made() ? new Made(true, ReplicaKey.parse(made.text()).text()) : made;
    }

    private void recordProblem(int shard, String why) {
        // Log each reason only once, because the step is retried several times per second.
        if (!why.equals(lastProblems.put(shard, why))) {
            LOG.debug("node {}: {}: {}", self, GroupName.of(shard), why);
        }
    }

    private void join(ShardHost host, String node, String nodeId, ReplicaKey key) {
        Configuration inEffect = host.group().members().configuration();
        String member = MemberId.of(node, key.text());
        if (!host.isLeader() || inEffect.contains(member)) {
            return;
        }
        if (!key.isIn(nodeId) || inEffect.version() >= key.version()) {
            // This leader asked the node to create a replica, but the node answered with the ID of an old replica that
            // it still holds. Do not add that ID to the group: it may belong to a removed member, and a removed ID must
            // never be reused. The node deletes the old replica once it receives the group's current configuration.
            recordProblem(host.groupId(), "node " + node + " has not yet deleted its previous replica");
            return;
        }
        change(host, new MemberChange.AddLearner(member), () -> {});
    }

    private static boolean onLoop(ShardHost host, Runnable task) {
        return Tasks.tryExecute(
                host.loop(),
                () -> host.group().members().whenProgressIsCurrent(task),
                "a membership step was dropped because the event loop has stopped");
    }
}
