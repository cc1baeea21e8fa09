package io.elastickv.embedded.internal.raft.core;

import java.util.List;
import java.util.random.RandomGenerator;

/** The state shared by the parts of a core. Each field has one part that changes it, but for {@link #workPending}. */
final class CoreState {

    final RaftConfig config;
    final Rules rules;
    final Configurations configurations;
    final Members members;
    final ElectionState election;
    final RaftLog log;
    final Replication replication;
    final ReadRounds reads;
    /** What this member has from its followers as leader... */
    final LeaderLease lease;
    /** ...and what it has promised to a leader. */
    final LeasePromise promise;

    long nowNanos;
    /** The clock as it was read after the last event; only while effects are taken, and {@link #clockRead} is true. */
    long readNanos;

    boolean clockRead;
    long wallMillis;
    boolean broken;

    /** What is being collected for the next {@link RaftCore#takeEffects()}. */
    Effects out = new Effects();
    /** Messages may have to be built for it. */
    boolean workPending;

    long commitIndex;
    long appliedIndex;
    /** Our term up to which the hard state is on disk. */
    long durableTerm;
    /** What this member may have forgotten; {@link LostMemory} sees to that. */
    MemoryLoss loss;

    CoreState(
            RaftConfig config,
            RestoredState restored,
            long nowNanos,
            long wallMillis,
            RandomGenerator random,
            Rules rules) {
        this.config = config;
        this.rules = rules;
        this.nowNanos = nowNanos;
        this.wallMillis = wallMillis;
        log = new RaftLog(restored, config.maxCachedEntryBytes());
        commitIndex = Math.max(
                Math.min(restored.commitIndex(), log.lastIndex()),
                Math.max(restored.appliedIndex(), log.firstIndex() - 1));
        appliedIndex = restored.appliedIndex();
        durableTerm = restored.hardState().term();
        loss = restored.memoryLoss();
        configurations = new Configurations(restored.configuration(), restored.configurationEntries());
        members = new Members(config.self(), rules, rules.inEffect(configurations, commitIndex));
        election = new ElectionState(config, members, random, restored.hardState(), nowNanos);
        lease = new LeaderLease(config.leases(), rules);
        promise = new LeasePromise(rules, nowNanos);
        replication = new Replication(config, members, log, lease, nowNanos);
        reads = new ReadRounds(config, random.nextLong());
        log.evict(commitIndex);
    }

    /**
     * Whether this member may have promised something that it has forgotten: it has been in a term, and was not always
     * alone.
     */
    boolean mayHavePromised() {
        Configuration latest = configurations.latest();
        boolean alwaysAlone = latest.version() == 0 && latest.members().equals(List.of(config.self()));
        return config.leases().areUsed() && durableTerm > 0 && !alwaysAlone;
    }

    /** Puts an entry at the end of the log; a configuration is in effect at once. */
    void append(LogEntry entry) {
        log.append(entry);
        out.append(entry);
        if (entry.kind() == EntryKind.CONFIGURATION) {
            configurations.append(entry.index(), Configuration.decode(entry.payload()));
            useConfiguration();
        }
    }

    /** Takes the end of the log away, and the configurations that only stood there. */
    void truncateFrom(long index) {
        log.truncateFrom(index);
        if (configurations.latestIndex() >= index) {
            configurations.truncateFrom(index);
            useConfiguration();
        }
    }

    void useConfiguration() {
        Configuration inEffect = rules.inEffect(configurations, commitIndex);
        if (inEffect.equals(members.configuration())) {
            return;
        }
        members.use(inEffect);
        replication.membersChanged(log.lastIndex() + 1, nowNanos);
        workPending = true;
    }

    void setCommitIndex(long index) {
        long before = commitIndex;
        commitIndex = index;
        log.evict(index);
        long configurationIndex = configurations.latestIndex();
        if (configurationIndex > before && configurationIndex <= index) {
            useConfiguration();
        }
    }

    /** Gives up the log up to {@code index}. */
    void compact(long index) {
        log.compact(index);
        configurations.compact(index);
        out.dropAppendsUpTo(index);
    }

    /** A snapshot at {@code index} has replaced the state, and the log with it unless the suffix is kept. */
    void installSnapshot(long index, long term, Configuration configuration, boolean suffixKept) {
        if (suffixKept) {
            log.compact(index);
            out.dropAppendsUpTo(index);
        } else {
            log.restartAfter(index, term);
            out.dropAppendsUpTo(Long.MAX_VALUE);
        }
        configurations.install(index, configuration, suffixKept);
        appliedIndex = index;
        commitIndex = Math.max(commitIndex, index);
        log.evict(commitIndex);
        useConfiguration();
        workPending = true;
    }

    boolean stateLost() {
        return appliedIndex < log.firstIndex() - 1;
    }

    /** This member has everything again that it acknowledged and that counts. */
    void remember() {
        loss = new MemoryLoss(0, loss.accepted());
    }

    /** Whether this member knows of nothing that has happened in its group since that was split off. */
    boolean isAtBirth() {
        return election.role() == Role.FOLLOWER
                && election.leader() == null
                && election.term() == log.lastTerm()
                && log.lastIndex() == log.firstIndex() - 1;
    }

    void checkUsable() {
        if (broken) {
            throw new IllegalStateException("the replica was stopped by an earlier breach of an invariant");
        }
    }

    /**
     * The leader does not have what this member takes for committed. Either the group went on without it, after a loss
     * of memory that was accepted: then this member may follow if it has lost its memory, too, or if its operator
     * accepts that. Or something is badly wrong, and nothing must be thrown away.
     */
    IllegalStateException contradicted(String what) {
        if (loss.isLost() || loss.accepted()) {
            broken = true;
            return new HistoryReplacedException(
                    config.self() + " in term " + election.term() + ": " + what,
                    Math.max(loss.upToTerm(), log.lastTerm()));
        }
        return broken(
                what + ". If the others went on without it after they had lost their memory, which was accepted, then"
                        + " accept that for this member, too, and it takes over what they have");
    }

    IllegalStateException broken(String what) {
        broken = true;
        return new IllegalStateException(config.self() + " in term " + election.term() + ": " + what);
    }
}
