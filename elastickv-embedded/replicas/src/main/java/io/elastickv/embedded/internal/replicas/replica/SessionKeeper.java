package io.elastickv.embedded.internal.replicas.replica;

import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.command.OwnershipCommand;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.node.base.NodeThreads;
import io.elastickv.embedded.internal.raft.Replica;
import io.elastickv.embedded.internal.raft.contract.ProposalCallback;
import io.elastickv.embedded.internal.shard.PartialCopy;
import io.elastickv.embedded.internal.shard.session.SessionLimits;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import java.util.Collection;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Enforces the {@link SessionLimits} on the shards that this node leads, and expires idle client sessions even if there
 * are no writes. Thread-safe.
 *
 * <p>Client sessions are replicated state, so this class changes them only by proposing a command to the shard's log.
 * The command sets the limits on sessions (such as their number and idle time), and closes the sessions that have been
 * idle for too long. Once all cluster members support the command, this class proposes it in two cases: the shard does
 * not have these limits yet, or a session has been idle for too long.
 *
 * <p>This class also cleans up after a merge that has stopped partway. It proposes a log entry that deletes the data
 * that the merge has already copied to the shard.
 */
public final class SessionKeeper {

    private static final Logger LOG = LoggerFactory.getLogger(SessionKeeper.class);
    private static final long POLL_MILLIS = 1000;

    private final Collection<? extends LocalShard> shards;
    private final ClusterVersion version;
    private final SessionLimits limits;
    private final ToLongFunction<Replica> clock;

    /**
     * Creates an instance, which does nothing until {@link #begin} is called.
     *
     * @param shards a live view of the replicas on this node
     * @param clock returns the time with which the group's leader stamps log entries, in milliseconds since 1970
     */
    public SessionKeeper(
            SessionLimits limits,
            Collection<? extends LocalShard> shards,
            ClusterVersion version,
            ToLongFunction<Replica> clock) {
        this.limits = limits;
        this.shards = shards;
        this.version = version;
        this.clock = clock;
    }

    /** Schedules the periodic check. */
    public void begin(NodeThreads threads) {
        threads.everyUnlessIdle(POLL_MILLIS, this::poll);
    }

    /**
     * Proposes a log entry for each shard that this node leads, if the shard's session limits must be set or its idle
     * sessions must expire.
     */
    void poll() {
        if (!version.isActive(ClusterFeature.SESSION_LIMITS)) {
            return;
        }
        for (LocalShard host : shards) {
            if (host.isLeader()) {
                host.loop().executeUnlessEnded(() -> look(host));
            }
        }
    }

    private void look(LocalShard host) {
        long nowMillis = clock.applyAsLong(host.group());
        if (host.stateMachine().wantsLimits(limits, nowMillis)) {
            propose(host, limits.command());
        }
        PartialCopy copy = host.stateMachine().partialCopy();
        if (copy != null && copy.isAbandoned(nowMillis)) {
            propose(host, new OwnershipCommand.DiscardCopy(copy.id()));
        }
    }

    private static void propose(LocalShard host, Command command) {
        byte[] envelope = CommandCodec.encode(Envelope.of(command));
        host.endpoint().write(envelope, new Logged(host.groupId(), command));
    }

    /** Only logs the outcome. The next check repeats a proposal that has failed. */
    private record Logged(int shard, Command command) implements ProposalCallback {

        @Override
        public void applied(Object result) {
            LOG.debug("{}: {} was applied", GroupName.of(shard), command);
        }

        @Override
        public void notProposed(Refusal reason, @Nullable String leaderHint) {
            LOG.debug("{}: {} was not proposed: {}", GroupName.of(shard), command, reason);
        }

        @Override
        public void unknown() {
            LOG.debug("{}: {} may not have been applied", GroupName.of(shard), command);
        }
    }
}
