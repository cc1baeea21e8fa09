package io.elastickv.embedded.internal.replicas.replica;

import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.node.base.NodeThreads;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.placement.catalog.ReplicaKey;
import io.elastickv.embedded.internal.raft.MemberId;
import io.elastickv.embedded.internal.raft.ReplicaGroup;
import io.elastickv.embedded.internal.raft.contract.ReplicaStatus;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.raft.log.NodeLog;
import io.elastickv.embedded.internal.replicas.directory.HeldReplicas;
import io.elastickv.embedded.internal.replicas.directory.ReplicaRecords;
import io.elastickv.embedded.internal.replicas.directory.SplitOrigin;
import io.elastickv.embedded.internal.shard.SplitHost;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the life cycle of the replicas on this node:
 *
 * <ul>
 *   <li>At startup, the replicas in the data directory are opened.
 *   <li>When a shard's leader requests a new replica, the replica is created.
 *   <li>When a replica is no longer a member of its Raft group, the replica and its data are removed.
 * </ul>
 *
 * <p>A list in the data directory determines which replicas this node has. A replica is added to the list before the
 * replica is created. A replica is removed from the list before its data is deleted. If the deletion is interrupted,
 * the next startup completes the deletion.
 *
 * <p>A replica must be removed from the list before its data is deleted. In the opposite order, a crash could leave a
 * listed replica without data. That replica would restart as the same Raft member, but would have forgotten its votes
 * and the entries that it had acknowledged.
 *
 * <p>Methods that change the set of replicas block on disk I/O. After the recovery at startup, they must be called on
 * the node's control thread.
 */
public final class LocalReplicas {

    private static final Logger LOG = LoggerFactory.getLogger(LocalReplicas.class);

    /**
     * How long a new replica may wait to be added to its Raft group before the replica counts as abandoned. A leader
     * normally adds a replica immediately after this node has created the replica. If adding the replica fails, the
     * leader sends its creation request to this node again.
     */
    private static final long FORGOTTEN_NANOS = 10_000_000_000L;

    /**
     * The executors for work that may block.
     *
     * @param freeing frees removed replicas, which may have to wait for readers
     * @param opening reads the states of replicas from disk, which may take minutes
     * @param splits creates the child replicas after splits, one at a time; must run no other work, because callers
     *     wait for the children
     */
    public record Workers(Executor freeing, Executor opening, Executor splits) {}

    private final String self;
    final ReplicaRegister register;
    private final NodeLog log;
    private final NodeThreads threads;
    private final Map<Integer, ShardHost> hosts;
    private final ShardMembers members;
    final ShardFactory factory;
    private final SplitOffs splitOffs;
    final RunningReplicas running;
    private final ChildReplicas children;
    final ReplicaRemoval removal;
    final ReplicaReopener reopener;
    private final RebuiltReplicas rebuilt;

    /** The shards whose local replica is to be reopened as the only member of its Raft group. */
    final Map<Integer, SoleMember> alone = new ConcurrentHashMap<>();

    /**
     * Creates an instance with no open replicas.
     *
     * @param nanos a monotonic clock
     */
    public LocalReplicas(
            RunningReplicas running,
            ReplicaRecords directory,
            NodeParts parts,
            SplitOffs splitOffs,
            Workers workers,
            LongSupplier nanos) {
        this.self = parts.config().name();
        this.threads = parts.threads();
        this.log = parts.log();
        this.register = new ReplicaRegister(self, directory, log);
        this.hosts = running.hosts();
        this.members = running.members();
        this.factory = new ShardFactory(parts, parts.config().environment().adapt(SplitHost.class, splitOffs));
        this.splitOffs = splitOffs;
        this.removal = new ReplicaRemoval(self, log, parts.directory(), workers.freeing());
        this.reopener = new ReplicaReopener(self, log, parts.directory(), workers.opening(), nanos);
        this.running = running;
        this.children = new ChildReplicas(parts, register, running, factory, splitOffs, workers.splits(), this::reopen);
        this.rebuilt = new RebuiltReplicas(this, parts);
    }

    /**
     * Recovers the replicas in the data directory, but does not start them. Blocks until the states of all replicas
     * have been read.
     *
     * <p>When a node enters a cluster with a fresh data directory, the caller must save {@code layout} (the description
     * of the cluster) only after this method has returned. This method first saves the list of the replicas that the
     * layout assigns to this node. In the opposite order, a crash could leave a layout without a replica list, and the
     * node would reject that directory at its next start.
     *
     * @param known whether this data directory has been part of the cluster before, and therefore already contained
     *     {@code layout}
     * @throws IllegalStateException if the directory's files contradict each other, or a replica cannot be recovered
     * @throws java.io.UncheckedIOException if the replica list cannot be written
     */
    public synchronized List<ShardHost> recover(ClusterLayout layout, boolean known) {
        register.open(layout, known);
        removal.finish(register.gone());
        List<ShardHost> made = createAll(register.held().held().keySet());
        try {
            // Recovery may have replayed a split, and thereby created a replica that the saved replica list lacks. Save
            // the list now, before the shard that was split may truncate its log. Until the list is saved, the split
            // entry in that log is the only record of the new replica on disk.
            register.save();
        } catch (RuntimeException e) {
            made.forEach(ShardHost::close);
            throw e;
        }
        made.forEach(running::recovered);
        splitOffs.live(children::afterLogSubmit, this::createChild, children::leadsTermOf);
        return made;
    }

    /**
     * Creates the replicas of {@code shards}, in the order in which the shards were split from each other. If shard B
     * was split off from shard A, A is created first, because replaying the split in A's log may supply B's initial
     * data. The replay can also reveal a shard that is missing from {@code shards}, if the node stopped before it had
     * recorded the split's result. This method then creates that shard's replica too.
     */
    private List<ShardHost> createAll(Set<Integer> shards) {
        List<ShardHost> made = new ArrayList<>();
        Set<Integer> left = new TreeSet<>(shards);
        try {
            while (!left.isEmpty()) {
                List<Integer> wave = left.stream()
                        .filter(shard -> !left.contains(register.origin(shard).parent()))
                        .toList();
                if (wave.isEmpty()) {
                    throw new IllegalStateException(
                            "shards " + left + " cannot be recovered, because their parent shards form a cycle");
                }
                wave.forEach(left::remove);
                List<ShardFactory.Request> requests = new ArrayList<>();
                for (int shard : wave) {
                    SplitOffs.Handed handed = splitOffs.take(shard);
                    if (handed == null && isYetToBegin(shard)) {
                        continue;
                    }
                    requests.add(register.request(shard, handed));
                    if (handed != null) {
                        splitOffs.hasReplica(handed);
                    }
                }
                made.addAll(factory.createAll(requests));
                for (SplitOffs.Handed handed : splitOffs.waiting()) {
                    if (register.key(handed.shard()) != null) {
                        continue; // The replica is already in the replica list, and a later iteration creates it.
                    }
                    if (register.admit(handed)) {
                        left.add(handed.shard());
                    } else {
                        splitOffs.take(handed.shard());
                        handed.drop();
                        handed.settle();
                    }
                }
            }
        } catch (RuntimeException e) {
            made.forEach(ShardHost::close);
            splitOffs.close();
            throw e;
        }
        return made;
    }

    /**
     * Returns whether the shard is in this node's replica list, but has never received its initial state from the split
     * that created the shard. There are two possible causes:
     *
     * <ul>
     *   <li>The local replica of the parent shard has not applied the split yet.
     *   <li>This node will never apply the split, because its replica of the parent shard has installed a snapshot from
     *       after the split.
     * </ul>
     *
     * <p>A replica that was added after the split does not wait for the split, and nothing would start it later.
     */
    private boolean isYetToBegin(int shard) {
        return register.origin(shard).isSplitOff()
                && register.isFirstMember(shard)
                && register.isUnwritten(shard)
                && !factory.hasCheckpoint(shard);
    }

    private synchronized void createChild(int shard) {
        children.createChild(shard);
    }

    /**
     * Requests a checkpoint of each replica that a split has just created. Once the checkpoint exists, this method
     * tells the parent shard that the new replica can recover without the parent's log. Call this method a few times a
     * second.
     */
    public synchronized void checkChildren() {
        threads.assertOnControlThread();
        children.checkChildren();
    }

    /** See {@link RunningReplicas#start}. */
    public void start(ShardHost host, Consumer<ReplicaGroup> first) {
        running.start(host, first);
    }

    /** See {@link RunningReplicas#refresh}. May be called on any thread. */
    public void refresh(int shard) {
        running.refresh(shard);
    }

    /**
     * Returns the key that distinguishes this node's replica of {@code shard} from its earlier replicas of that shard,
     * or null if the node has no replica of the shard.
     */
    public @Nullable ReplicaKey key(int shard) {
        return register.key(shard);
    }

    /**
     * Creates a replica of {@code shard} at the request of the shard's leader. The leader then adds the replica to the
     * group as a learner, with {@code key} as part of its member ID.
     *
     * @param requestedOrigin the slots and members with which a split created the shard, according to the leader; null
     *     if the shard has existed since the cluster formed
     * @return the key of the local replica, which differs from {@code key} if a replica already existed
     * @throws IllegalArgumentException if the replica cannot be created at present; the message gives the reason
     */
    public synchronized ReplicaKey create(int shard, ReplicaKey key, @Nullable SplitOrigin requestedOrigin) {
        threads.assertOnControlThread();
        SplitOrigin origin = register.isOpen() ? register.origin(shard, requestedOrigin) : null;
        if (origin == null) {
            throw new IllegalArgumentException("there is no shard " + shard);
        }
        HeldReplicas before = register.held();
        ReplicaKey present = before.key(shard);
        if (present != null && hosts.containsKey(shard)) {
            return present;
        }
        if (children.isYetToBeSplitOff(origin)) {
            throw new IllegalArgumentException(
                    "its replica of shard " + origin.parent() + " has not yet split off shard " + shard);
        }
        if (present != null) {
            // This node has recorded a replica of the shard, but never started it. The replica should have started when
            // this node applied the split that created the shard. Instead, the node skipped the split by installing a
            // later snapshot of the shard that was split. Start the replica empty under its recorded member ID, which
            // is safe because it has never voted or acknowledged an entry.
            start(factory.create(register.request(shard, null), Math.max(1, hosts.size())), group -> {});
            return present;
        }
        if (removal.isInProgress(shard)) {
            throw new IllegalArgumentException("its former replica of shard " + shard + " is still being removed");
        }
        if (before.wasRemoved(shard, key)) {
            throw new IllegalArgumentException("replica " + key.text() + " of shard " + shard + " was removed before");
        }
        register.add(origin, key);
        ShardHost host;
        try {
            host = factory.create(register.request(shard, null), Math.max(1, hosts.size()));
        } catch (RuntimeException e) {
            // The replica has not voted or acknowledged an entry, so a later replica may safely use the same member ID.
            register.undo(before);
            throw e;
        }
        start(host, group -> {});
        LOG.debug("node {}: created a replica of {} with key {}", self, GroupName.of(shard), key.text());
        return key;
    }

    /**
     * Schedules the local replica of {@code shard} to be reopened as the only member of the shard's Raft group.
     * {@code Survivors} calls this method to recover a group after a majority of the group's replicas was lost.
     *
     * @param version the version of the new configuration
     * @return false if this was already scheduled
     */
    public boolean continueAlone(int shard, long version) {
        return alone.putIfAbsent(shard, new SoleMember(version, 0, false, true)) == null;
    }

    /**
     * Reopens replicas in the background. A replica is reopened if it has failed, or if it is scheduled to continue as
     * the only member of its group. Must be called a few times a second.
     */
    public synchronized void reopenFailed() {
        threads.assertOnControlThread();
        Set<Integer> neededParents = neededParents();
        for (ShardHost host : hosts.values()) {
            int shard = host.groupId();
            boolean goesOnAlone = alone.containsKey(shard);
            if ((host.group().status().failed() || goesOnAlone || neededParents.contains(shard))
                    && (ReplicaReopener.hasStateOfItsOwn(host) || (!goesOnAlone && ReplicaReopener.hasPeers(host)))
                    && reopener.begin(shard)) {
                reopen(host, null);
            }
        }
    }

    private void reopen(ShardHost host, SplitOffs.@Nullable Handed handed) {
        running.end(host, stop -> reopener.open(host, stop, failed -> replace(failed, handed)));
    }

    /**
     * Returns the shards whose logs must be replayed so that failed replicas of other shards can be rebuilt. For
     * example, suppose that shard B was split off from shard A, and that B's replica fails with no stored state and no
     * peer to copy from. Only replaying the split in A's log can recreate B's initial data, so the result contains A.
     */
    private Set<Integer> neededParents() {
        Set<Integer> parents = new TreeSet<>();
        for (ShardHost host : hosts.values()) {
            if (host.origin().isSplitOff() && ReplicaReopener.needsItsParent(host)) {
                parents.add(host.origin().parent());
            }
        }
        return parents;
    }

    /**
     * Creates the replica that replaces {@code failed}. If {@code handed} is not null, it holds the state that a split
     * of the parent shard produced, and the new replica starts from that state.
     */
    private void replace(ShardHost failed, SplitOffs.@Nullable Handed handed) {
        int shard = failed.groupId();
        SoleMember sole = ReplicaReopener.hasStateOfItsOwn(failed) ? alone.get(shard) : null;
        if (sole != null) {
            String member;
            synchronized (this) {
                member = register.rename(shard, sole.version());
            }
            sole.append(shard, log, member);
        }
        ShardHost host = factory.create(
                register.request(shard, handed),
                Math.max(1, hosts.size()),
                failed.group().acceptsLoss());
        boolean started = false;
        try {
            synchronized (this) {
                // A group must never have two running replicas on one node.
                if (hosts.get(shard) == failed) {
                    start(host, group -> {
                        if (sole != null && sole.waits()) {
                            group.leadership().campaign();
                        }
                    });
                    if (sole != null) {
                        alone.remove(shard, sole);
                    }
                    started = true;
                }
            }
        } finally {
            if (!started) {
                host.close();
            }
        }
    }

    /** Removes the replicas that are no longer members of their groups. Must be called a few times a second. */
    public synchronized void removeFormerMembers() {
        threads.assertOnControlThread();
        if (!register.isOpen()) {
            return;
        }
        removal.retry();
        for (Map.Entry<Integer, ReplicaKey> entry : register.held().held().entrySet()) {
            int shard = entry.getKey();
            Configuration committed = members.of(shard);
            ShardHost host = hosts.get(shard);
            if (reopener.isInProgress(shard)) {
                continue;
            }
            if (committed != null
                    && !running.isYetToStart(shard)
                    && isForgotten(host, shard, committed, entry.getValue())) {
                LOG.info(
                        "node {}: removing the replica of {}, because a leader had the replica created"
                                + " but never added it to the Raft group",
                        self,
                        GroupName.of(shard));
                removal.begin(shard);
                register.removeUnused(shard);
                delete(shard);
            } else if (committed != null && !running.isYetToStart(shard) && isGone(committed, entry.getValue())) {
                // Delay the removal in two cases. First, a replica that has left the group but is still the leader must
                // transfer its leadership. Second, a replica that has split must stay until the split-off shards no
                // longer need the replica's log for recovery.
                boolean needed = host != null
                        && (host.isLeader()
                                || !host.stateMachine().unsafeChildren().isEmpty());
                if (!needed) {
                    remove(shard, committed.version());
                }
            }
        }
    }

    /**
     * Removes the local replica of a shard that has given up all its slots and has thereby ceased to exist. No replica
     * of the shard is ever created on this node again.
     *
     * @return a description of the condition that delays the removal, or null if nothing of the shard is left on this
     *     node
     */
    public synchronized @Nullable String removeShard(int shard) {
        threads.assertOnControlThread();
        if (!register.isOpen()) {
            return "its replicas are not open yet";
        }
        if (reopener.isInProgress(shard)) {
            return "its replica of shard " + shard + " is being opened again";
        }
        ShardHost host = hosts.get(shard);
        if (host != null) {
            ReplicaStatus status = host.group().status();
            boolean empty = host.stateMachine().ownership().slots().isEmpty();
            if (!empty && status.leader() != null && !status.failed()) {
                return "its replica of shard " + shard + " owns slots";
            }
            if (!host.stateMachine().unsafeChildren().isEmpty()) {
                return "a shard that was split off from shard " + shard + " has no checkpoint yet";
            }
        }
        if (!register.isGoneForGood(shard)) {
            remove(shard, ReplicaRegister.FOR_GOOD);
        }
        return removal.isInProgress(shard) ? "its replica of shard " + shard + " is being deleted" : null;
    }

    /** Returns whether this node was notified that {@code shard} is permanently gone. May be called on any thread. */
    public boolean isGoneForGood(int shard) {
        return register.isOpen() && register.isGoneForGood(shard);
    }

    /**
     * Returns whether a replica was created at a leader's request but was never added to the group. For example, this
     * node's reply may have reached the leader too late. Such a replica has written nothing and knows no leader.
     *
     * <p>{@code host} is null if the replica is in this node's replica list on disk but could not be created.
     */
    private boolean isForgotten(@Nullable ShardHost host, int shard, Configuration committed, ReplicaKey key) {
        return key.version() > committed.version()
                && !committed.contains(MemberId.of(self, key.text()))
                && (host == null || isLeftAlone(host))
                && register.isUnwritten(shard);
    }

    private boolean isLeftAlone(ShardHost host) {
        ReplicaStatus status = host.group().status();
        return status.committedConfiguration().members().isEmpty()
                && status.leader() == null
                && running.ageNanos(host.groupId()) >= FORGOTTEN_NANOS;
    }

    /** See {@link ReplicaKey}. */
    private boolean isGone(Configuration committed, ReplicaKey key) {
        return committed.version() >= key.version() && !committed.contains(MemberId.of(self, key.text()));
    }

    void remove(int shard, long version) {
        removal.begin(shard);
        register.remove(shard, version);
        alone.remove(shard);
        LOG.debug(
                "node {}: the replica of {} was removed from its group, so its data is deleted",
                self,
                GroupName.of(shard));
        delete(shard);
    }

    private void delete(int shard) {
        ShardHost host = running.remove(shard);
        if (host == null) {
            removal.nothingLeft(shard);
            return;
        }
        running.end(host, stop -> {
            stop.run();
            removal.delete(shard, host::close);
        });
    }

    /** Returns the operations with which a founder provides its replicas before {@link #recover}. */
    public RestoredReplicas restored() {
        return factory.restored;
    }

    /** Returns the operations that start a group again on this node. */
    public RebuiltReplicas rebuilt() {
        return rebuilt;
    }
}
