package io.elastickv.embedded.internal.node.replica;

import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.node.directory.HeldReplicas;
import io.elastickv.embedded.internal.node.directory.ReplicaRecords;
import io.elastickv.embedded.internal.node.directory.ShardBirth;
import io.elastickv.embedded.internal.placement.catalog.ClusterLayout;
import io.elastickv.embedded.internal.placement.catalog.ReplicaKey;
import io.elastickv.embedded.internal.raft.MemberId;
import io.elastickv.embedded.internal.raft.ReplicaGroup;
import io.elastickv.embedded.internal.raft.ReplicaStatus;
import io.elastickv.embedded.internal.raft.core.Configuration;
import io.elastickv.embedded.internal.raft.core.Role;
import io.elastickv.embedded.internal.raft.log.NodeLog;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The replicas on this node: those that its directory holds are opened at the start, others are made when a shard's
 * leader asks for it, and one that is no member of its group any more is removed with all its data.
 *
 * <p>The directory's file says what there is: it is written before a replica is made, and before the data of a removed
 * one is deleted, which is finished at the next start if need be. So a replica never starts anew under an identity that
 * may have promised something.
 *
 * <p>Changing methods block for the disk; they are called on the node's control thread, or before it runs.
 */
public final class LocalReplicas {

    private static final Logger LOG = LoggerFactory.getLogger(LocalReplicas.class);

    /** A leader that has had a replica made adds it at once, and asks for it again if it could not. */
    private static final long FORGOTTEN_NANOS = 10_000_000_000L;

    /**
     * Where work runs that may block.
     *
     * @param freeing runs what may wait for readers
     * @param opening reads the states of replicas from the disk, which may take minutes
     * @param births makes replicas of what is split off: one at a time, and for nothing else, as callers wait for it
     */
    public record Workers(Executor freeing, Executor opening, Executor births) {}

    private final String self;
    private final ReplicaRegister register;
    private final NodeLog log;
    private final Map<Integer, ShardHost> hosts;
    private final ShardMembers members;
    private final ShardFactory factory;
    private final SplitOffs splitOffs;
    private final RunningReplicas running;
    private final ReplicaBirths births;
    private final ReplicaRemoval removal;
    private final ReplicaRevival revival;

    /** The replicas that are to go on as the only members of their groups, with the versions of these. */
    private final Map<Integer, Long> alone = new ConcurrentHashMap<>();

    /**
     * Nothing is open yet.
     *
     * @param requireCheckpoint has a checkpoint of a shard made soon, unless that is going on
     * @param nanos a monotonic clock
     */
    public LocalReplicas(
            RunningReplicas running,
            ReplicaRecords directory,
            NodeLog log,
            ShardFactory factory,
            IntConsumer requireCheckpoint,
            SplitOffs splitOffs,
            Workers workers,
            LongSupplier nanos) {
        this.self = running.self();
        this.register = new ReplicaRegister(self, directory, log);
        this.log = log;
        this.hosts = running.hosts();
        this.members = running.members();
        this.factory = factory;
        this.splitOffs = splitOffs;
        this.removal = new ReplicaRemoval(self, log, factory, workers.freeing());
        this.revival = new ReplicaRevival(self, log, factory::deleteCheckpoints, workers.opening(), nanos);
        this.running = running;
        this.births = new ReplicaBirths(
                self,
                register,
                hosts,
                running,
                factory,
                splitOffs,
                requireCheckpoint,
                workers.births(),
                this::openAnew);
    }

    /**
     * Makes the parts of the replicas that the directory holds; they do not take part yet. A directory that is new in
     * the cluster gets what the layout says, durably; then the caller keeps the layout. Blocks for as long as it takes
     * to read their states.
     *
     * @param known whether the directory had the layout already, so has been part of the cluster before
     * @throws IllegalStateException if the directory's files contradict each other, or a replica cannot be made
     * @throws java.io.UncheckedIOException if the directory's file cannot be written
     */
    public synchronized List<ShardHost> recover(ClusterLayout layout, boolean known) {
        register.open(layout, known);
        removal.finish(register.gone());
        List<ShardHost> made = createAll(register.held().held().keySet());
        try {
            // What a replay has split off is only known from the parent's log, which may go once it has a checkpoint.
            // So before anybody is told that it is safe here.
            register.save();
        } catch (RuntimeException e) {
            made.forEach(ShardHost::close);
            throw e;
        }
        made.forEach(running::recovered);
        splitOffs.live(births::afterTheLog, this::born, births::leadsTermOf);
        return made;
    }

    /**
     * Makes the replicas of {@code shards}, parents before what was split off from them: their logs may have the
     * beginning of the others, be they known here already or not.
     */
    private List<ShardHost> createAll(Set<Integer> shards) {
        List<ShardHost> made = new ArrayList<>();
        Set<Integer> left = new TreeSet<>(shards);
        try {
            while (!left.isEmpty()) {
                List<Integer> wave = left.stream()
                        .filter(shard -> !left.contains(register.birth(shard).parent()))
                        .toList();
                if (wave.isEmpty()) {
                    throw new IllegalStateException("shards " + left + " were split off from one another");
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
                        continue; // comes in one of the next rounds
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
     * Whether a replica was noted whose beginning never came: its parent is yet to split it off, or got a later state
     * without having done so.
     */
    private boolean isYetToBegin(int shard) {
        return register.birth(shard).isSplitOff() && register.isUnwritten(shard) && !factory.hasCheckpoint(shard);
    }

    private synchronized void born(int shard) {
        births.born(shard);
    }

    /** Sees to it that what was split off gets a checkpoint, and tells its parent of that; a few times a second. */
    public synchronized void lookAfterSplits() {
        births.lookAfter();
    }

    /** See {@link RunningReplicas#start}. */
    public void start(ShardHost host, Consumer<ReplicaGroup> first) {
        running.start(host, first);
    }

    /** See {@link RunningReplicas#refresh}. Any thread. */
    public void refresh(int shard) {
        running.refresh(shard);
    }

    /** The key of the replica of {@code shard} here; null if there is none. */
    public @Nullable ReplicaKey key(int shard) {
        return register.key(shard);
    }

    /**
     * Makes a replica of {@code shard} for its leader, to become a learner under {@code key}.
     *
     * @param told how the shard began, as its leader knows; null for one that the cluster was formed with
     * @return the key of the replica that is here: another one if there was one already
     * @throws IllegalArgumentException if that cannot be now, with the reason
     */
    public synchronized ReplicaKey create(int shard, ReplicaKey key, @Nullable ShardBirth told) {
        ShardBirth birth = register.isOpen() ? register.birth(shard, told) : null;
        if (birth == null) {
            throw new IllegalArgumentException("there is no shard " + shard);
        }
        HeldReplicas before = register.held();
        ReplicaKey present = before.key(shard);
        if (present != null && hosts.containsKey(shard)) {
            return present;
        }
        if (births.isYetToBeSplitOff(birth)) {
            throw new IllegalArgumentException(
                    "its replica of shard " + birth.parent() + " is yet to split off shard " + shard);
        }
        if (present != null) {
            // Noted at a split that this directory's parent has left out since: it never promised anything.
            start(factory.create(register.request(shard, null), Math.max(1, hosts.size())), group -> {});
            return present;
        }
        if (removal.isGoingOn(shard)) {
            throw new IllegalArgumentException("its former replica of shard " + shard + " is still being removed");
        }
        if (before.wasRemoved(shard, key)) {
            throw new IllegalArgumentException("replica " + key.text() + " of shard " + shard + " was removed before");
        }
        register.add(birth, key);
        ShardHost host;
        try {
            host = factory.create(register.request(shard, null), Math.max(1, hosts.size()));
        } catch (RuntimeException e) {
            // It has promised nothing yet, so the key may be tried again.
            register.undo(before);
            throw e;
        }
        start(host, group -> {});
        LOG.info("node {}: a replica of {} is made here, {}", self, GroupName.of(shard), key.text());
        return key;
    }

    /**
     * Lets the replica of {@code shard} go on as the only member of its group, soon: it is opened anew for that. See
     * {@code Survivors}.
     *
     * @param version that of its new members
     * @return false if it is going to already
     */
    public boolean goOnAlone(int shard, long version) {
        return alone.putIfAbsent(shard, version) == null;
    }

    /**
     * Opens replicas anew that have failed, or are to go on alone, in the background; to be called a few times a
     * second.
     */
    public synchronized void reviveFailed() {
        Set<Integer> neededParents = neededParents();
        for (ShardHost host : hosts.values()) {
            int shard = host.group().groupId();
            boolean goesOnAlone = alone.containsKey(shard);
            if ((host.group().status().failed() || goesOnAlone || neededParents.contains(shard))
                    && (ReplicaRevival.hasStateOfItsOwn(host) || (!goesOnAlone && ReplicaRevival.hasPeers(host)))
                    && revival.begin(shard)) {
                openAnew(host, null);
            }
        }
    }

    private void openAnew(ShardHost host, SplitOffs.@Nullable Handed handed) {
        running.end(host, stop -> revival.open(host, stop, failed -> replace(failed, handed)));
    }

    /** The shards of whose logs a failed replica has to be made again. */
    private Set<Integer> neededParents() {
        Set<Integer> parents = new TreeSet<>();
        for (ShardHost host : hosts.values()) {
            if (host.birth().isSplitOff() && ReplicaRevival.needsItsParent(host)) {
                parents.add(host.birth().parent());
            }
        }
        return parents;
    }

    /** Makes another replica; from what its parent {@code handed} over, if that is not null. */
    private void replace(ShardHost failed, SplitOffs.@Nullable Handed handed) {
        int shard = failed.group().groupId();
        Long version = ReplicaRevival.hasStateOfItsOwn(failed) ? alone.get(shard) : null;
        if (version != null) {
            String member;
            synchronized (this) {
                member = register.rename(shard, version);
            }
            ShardRecovery.goOnAlone(shard, log, new Configuration(version, List.of(member), List.of()));
        }
        ShardHost host = factory.create(register.request(shard, handed), Math.max(1, hosts.size()));
        boolean started = false;
        try {
            synchronized (this) {
                // There must never be two of one group.
                if (hosts.get(shard) == failed) {
                    start(host, group -> {});
                    if (version != null) {
                        alone.remove(shard);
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

    /** Removes the replicas that are no members of their groups any more; to be called a few times a second. */
    public synchronized void removeFormerMembers() {
        if (!register.isOpen()) {
            return;
        }
        removal.retry();
        for (Map.Entry<Integer, ReplicaKey> entry : register.held().held().entrySet()) {
            int shard = entry.getKey();
            Configuration committed = members.of(shard);
            ShardHost host = hosts.get(shard);
            if (revival.isGoingOn(shard)) {
                continue;
            }
            if (committed != null
                    && !running.isYetToStart(shard)
                    && isForgotten(host, shard, committed, entry.getValue())) {
                LOG.info(
                        "node {}: the replica of {} was asked for, but has not become a member",
                        self,
                        GroupName.of(shard));
                removal.begin(shard);
                register.removeUnused(shard);
                delete(shard);
            } else if (committed != null && !running.isYetToStart(shard) && isGone(committed, entry.getValue())) {
                // A leader that has removed itself still hands its leadership over; a parent stays until its log is not
                // needed for what it split off.
                boolean needed = host != null
                        && (host.group().status().role() == Role.LEADER
                                || !host.stateMachine().unsafeChildren().isEmpty());
                if (!needed) {
                    remove(shard, committed.version());
                }
            }
        }
    }

    /**
     * Removes what is here of a shard that is gone for good, as it owns nothing any more; no replica of it is made
     * again.
     *
     * @return what is still to be waited for; null if nothing is here
     */
    public synchronized @Nullable String removeShard(int shard) {
        if (!register.isOpen()) {
            return "it is not open";
        }
        if (revival.isGoingOn(shard)) {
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
                return "what was split off from shard " + shard + " has no checkpoint yet";
            }
        }
        if (!register.isGoneForGood(shard)) {
            remove(shard, ReplicaRegister.FOR_GOOD);
        }
        return removal.isGoingOn(shard) ? "its replica of shard " + shard + " is being deleted" : null;
    }

    /** Whether {@code shard} owns nothing and never will, as this node was told; any thread. */
    public boolean isGoneForGood(int shard) {
        return register.isOpen() && register.isGoneForGood(shard);
    }

    /**
     * Whether it was made for a leader that has not added it then, such as because the answer came too late: nothing
     * was ever written of it, and nobody leads it. Without a host it could not be made, and that could not be taken
     * back.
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
                && running.ageNanos(host.group().groupId()) >= FORGOTTEN_NANOS;
    }

    /** See {@link ReplicaKey}. */
    private boolean isGone(Configuration committed, ReplicaKey key) {
        return committed.version() >= key.version() && !committed.contains(MemberId.of(self, key.text()));
    }

    private void remove(int shard, long version) {
        removal.begin(shard);
        register.remove(shard, version);
        LOG.info(
                "node {}: the replica of {} was removed from its group, its data is deleted",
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
}
