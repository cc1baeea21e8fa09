package io.elastickv.jgroupsraft.internal.protocol;

import io.elastickv.embedded.internal.engine.FollowerProgress;
import io.elastickv.embedded.internal.engine.Members;
import io.elastickv.embedded.internal.engine.RaftStatus;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import org.jgroups.Address;
import org.jgroups.protocols.raft.Log;
import org.jgroups.protocols.raft.RAFT;
import org.jgroups.protocols.raft.Role;
import org.jgroups.raft.Options;
import org.jgroups.raft.StateMachine;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A subclass of jgroups-raft's RAFT protocol that disables RAFT's unsafe public methods. Through those methods, JMX,
 * JGroups' probe tool or application code could bypass the rules of Raft. This class also keeps RAFT's own fields and
 * statistics up to date, so that monitoring tools show correct values. {@link SafeRaft} is the only subclass.
 */
public abstract sealed class GuardedRaft extends RAFT permits SafeRaft {

    private static final Logger LOG = LoggerFactory.getLogger(GuardedRaft.class);

    /**
     * The role listeners. This thread-safe list replaces the list in jgroups-raft's RAFT class. If that list were
     * modified during a role change, an exception would stop the protocol.
     */
    private final List<RoleChange> roleListeners = new CopyOnWriteArrayList<>();

    private volatile RaftStatus status = RaftStatus.INITIAL;
    private volatile Observation observed = Observation.NONE;
    private volatile boolean started;

    GuardedRaft() {
        id = RAFT_ID;
        // Turn off jgroups-raft's limit on the log size. The state machine decides when to write checkpoints, unless an
        // operator sets this limit again.
        max_log_size = Long.MAX_VALUE;
    }

    @Override
    public String getName() {
        return "RAFT";
    }

    /** Returns this node's view of the group's status. Thread-safe. */
    public RaftStatus status() {
        return status;
    }

    /** Returns the progress of the other nodes if this node is the leader, and otherwise an empty list. */
    public List<FollowerProgress> followers() {
        return observed.followers();
    }

    /** Returns text for operators that explains why this node knows no leader. Returns null if a leader is known. */
    public @Nullable String electionProblem() {
        return observed.electionProblem();
    }

    /**
     * Returns the address of the node with the given raft ID, or null if the address is unknown. An address is known
     * only if the node is in the JGroups view and has sent this node a message.
     */
    public @Nullable Address addressOf(String raftId) {
        return observed.addresses().get(raftId);
    }

    /** Returns the index of the oldest entry that this node can send to a follower. */
    public long firstIndex() {
        return observed.base() + 1;
    }

    @Override
    public long lastAppended() {
        return observed.lastIndex();
    }

    @Override
    public long commitIndex() {
        return observed.commitIndex();
    }

    /**
     * Returns the node that coordinates the election in which this node has voted in the current term. In this
     * protocol, votes go to the coordinator, which then picks the leader.
     *
     * <p>Returns null if this node has not voted in the current term. Also returns null if this node has restarted
     * since its vote.
     */
    @Override
    public @Nullable Address votedFor() {
        return observed.votedFor();
    }

    @Override
    public long currentLogSize() {
        return observed.logBytes();
    }

    @Override
    public long logSizeInBytes() {
        return observed.logBytes();
    }

    @Override
    public long logSize() {
        Observation now = observed;
        return now.lastIndex() - now.base();
    }

    @Override
    public int requestTableSize() {
        Observation now = observed;
        return status().leading() ? (int) (now.lastIndex() - now.commitIndex()) : 0;
    }

    @Override
    public String dumpCommitTable() {
        return status().leading() ? followers().stream().map(f -> "\n" + f).collect(Collectors.joining()) : "n/a";
    }

    boolean isCoordinating() {
        return observed.coordinating();
    }

    @Override
    public List<String> members() {
        Members members = status.members();
        return members.seats().isEmpty() ? super.members() : members.names();
    }

    /** Sets the founding members. They matter only until the log has an entry. */
    @Override
    public RAFT members(Collection<String> founders) {
        if (started) {
            throw refused("Setting the members of a running node", "Use addServer or removeServer.");
        }
        return super.members(founders);
    }

    @Override
    public CompletableFuture<byte[]> setAsync(byte[] data, int offset, int length, boolean internal, Options options) {
        return CompletableFuture.failedFuture(refused("Writing to the log directly", "Use the store's API."));
    }

    @Override
    public CompletableFuture<byte[]> getAsync(byte[] data, int offset, int length, Options options) {
        return CompletableFuture.failedFuture(refused("Reading the state directly", "Use the store's API."));
    }

    @Override
    public int currentTerm(long term) {
        throw refusedElectionChange();
    }

    @Override
    public long createNewTerm() {
        throw refusedElectionChange();
    }

    @Override
    public RAFT votedFor(Address member) {
        throw refusedElectionChange();
    }

    @Override
    public int trySetLeaderAndTerm(Address leader, long term) {
        throw refusedElectionChange();
    }

    @Override
    public RAFT leader(@Nullable Address leader) {
        return setLeaderAndTerm(leader, 0);
    }

    /**
     * Supports only one use: if {@code leader} is null, this node forgets who the leader is, and steps down if it was
     * the leader. A call with any other leader is refused.
     */
    @Override
    public RAFT setLeaderAndTerm(@Nullable Address leader, long term) {
        if (leader != null || term != 0) {
            throw refusedElectionChange();
        }
        stepDown();
        return this;
    }

    @Override
    public RAFT logUseFsync(boolean fsync) {
        if (!fsync) {
            throw refused(
                    "Switching off fsync", "Without fsync, acknowledged writes would be lost in a power failure.");
        }
        return this;
    }

    @Override
    public RAFT log(Log replacement) {
        throw refused("Replacing the log", "The log is in the node's data directory.");
    }

    /**
     * Refuses every state machine except null. Null is accepted because jgroups-raft's {@code RaftHandle} passes null
     * when the handle is used only for monitoring or member changes.
     */
    @Override
    public RAFT stateMachine(@Nullable StateMachine machine) {
        if (machine != null) {
            throw refused("Setting a state machine", "Pass null, and use the store's API.");
        }
        return this;
    }

    /** Does nothing, because the log has its own cache, which is limited in bytes. */
    @Override
    public void enableLogCache() {}

    /** Does nothing, because the state is restored from its own checkpoints. */
    @Override
    public void initStateMachineFromLog() {}

    /** Does nothing, because {@link EntryDelivery} tracks the proposals. */
    @Override
    protected void createRequestTable() {}

    /** Does nothing, because {@link Leadership} tracks the followers. */
    @Override
    protected void createCommitTable() {}

    /**
     * Changes the role that jgroups-raft reports for this node. A follower that may not vote is reported as a learner.
     * An example is a member that has returned with a new data directory.
     */
    @Override
    protected RAFT changeRole(Role role) {
        RaftStatus known = status;
        boolean unseated = known.members().isFounded() && !known.voter();
        return super.changeRole(role == Role.Follower && unseated ? Role.Learner : role);
    }

    /** Adds a listener, which is called on the protocol's thread and must not block. Thread-safe. */
    @Override
    public RAFT addRoleListener(RoleChange listener) {
        roleListeners.add(listener);
        return this;
    }

    @Override
    public RAFT remRoleListener(RoleChange listener) {
        roleListeners.remove(listener);
        return this;
    }

    @Override
    protected void notifyRoleChangeListeners(Role role) {
        for (RoleChange listener : roleListeners) {
            try {
                listener.roleChanged(role);
            } catch (Throwable e) {
                LOG.warn("A role listener of node {} has failed.", raft_id, e);
            }
        }
    }

    abstract void stepDown();

    void markStarted() {
        started = true;
    }

    boolean isStarted() {
        return started;
    }

    /** Publishes the node's values to other threads, and returns whether the status has changed. */
    boolean observe(Consensus consensus) {
        observed = Observation.of(consensus);
        last_appended = observed.lastIndex();
        commit_index = observed.commitIndex();
        curr_log_size = observed.logBytes();
        RaftStatus next = consensus.status();
        if (next.equals(status)) {
            return false;
        }
        status = next;
        super.members(next.members().names());
        if (!next.leading()) {
            changeRole(next.members().seats().containsKey(raft_id) ? Role.Follower : Role.Learner);
        }
        return true;
    }

    /** Writes a higher term to the log. */
    void storeTerm(long term) {
        raft_state.tryAdvanceTerm(term);
    }

    void storeLeader(@Nullable Address leader) {
        raft_state.setLeader(leader);
    }

    void countAppended(int entries) {
        if (entries > 0) {
            num_successful_append_requests += entries;
            avg_append_entries_batch_size.add(entries);
        }
    }

    void countRejection(boolean entryMissing) {
        if (entryMissing) {
            num_failed_append_requests_not_found++;
        } else {
            num_failed_append_requests_wrong_term++;
        }
    }

    void countResend() {
        num_resends++;
    }

    void countSnapshot() {
        num_snapshots++;
    }

    void countSnapshotReceived() {
        num_snapshot_received++;
    }

    private static UnsupportedOperationException refusedElectionChange() {
        return refused("Setting the term, the vote or the leader", "Use ELECTION's runVotingThread operation.");
    }

    private static UnsupportedOperationException refused(String action, String advice) {
        return new UnsupportedOperationException(action + " is not allowed on Elastickv's RAFT protocol. " + advice);
    }
}
