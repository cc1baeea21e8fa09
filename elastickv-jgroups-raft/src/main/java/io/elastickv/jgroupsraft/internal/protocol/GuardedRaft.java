package io.elastickv.jgroupsraft.internal.protocol;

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
 * Closes the public methods of RAFT through which JMX, probe or application code could bypass the protocol, and keeps
 * RAFT's own state and statistics up to date for these tools. {@link SafeRaft} is the only subclass.
 */
public abstract sealed class GuardedRaft extends RAFT permits SafeRaft {

    private static final Logger LOG = LoggerFactory.getLogger(GuardedRaft.class);

    /** Replaces RAFT's list, whose modification during a role change would stop the protocol with an exception. */
    private final List<RoleChange> roleListeners = new CopyOnWriteArrayList<>();

    private volatile RaftStatus status = RaftStatus.INITIAL;
    private volatile Observation observed = Observation.NONE;
    private volatile boolean started;

    GuardedRaft() {
        id = RAFT_ID;
        // The state decides when to write checkpoints, unless an operator sets a limit.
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

    /** Returns an explanation for operators of why this node knows no leader, or null if it knows one. */
    public @Nullable String electionProblem() {
        return observed.electionProblem();
    }

    /** Returns the address of a node that has sent this node a message and is in the view, or null. */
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

    /** Returns the coordinator to which this node has sent its vote in this term and since its start, or null. */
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

    /** Makes this node step down or forget its leader if {@code leader} is null. All other calls are refused. */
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
            throw refused("Switching off fsync", "Acknowledged writes would be lost in a power failure.");
        }
        return this;
    }

    @Override
    public RAFT log(Log replacement) {
        throw refused("Replacing the log", "The log is in the node's data directory.");
    }

    /** Accepts only null, which a {@code RaftHandle} that is used for monitoring or member changes passes. */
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

    /** Does nothing, because {@link Delivery} tracks the proposals. */
    @Override
    protected void createRequestTable() {}

    /** Does nothing, because {@link Leadership} tracks the followers. */
    @Override
    protected void createCommitTable() {}

    /** Treats a node as a learner also if it has a member's name but not that member's data directory. */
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
