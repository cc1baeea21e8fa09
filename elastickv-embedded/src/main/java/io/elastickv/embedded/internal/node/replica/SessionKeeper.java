package io.elastickv.embedded.internal.node.replica;

import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.node.base.NodeThreads;
import io.elastickv.embedded.internal.raft.ProposalCallback;
import io.elastickv.embedded.internal.raft.ReplicaGroup;
import io.elastickv.embedded.internal.raft.core.Role;
import io.elastickv.embedded.internal.shard.SessionLimits;
import java.util.Collection;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Enforces {@link SessionLimits#DEFAULTS} on the shards led here, and expires idle sessions even without writes. All
 * replicas forget by the log alone, so it takes an entry: once for the limits, as soon as all members understand it,
 * and then whenever sessions are idle. Thread-safe.
 */
public final class SessionKeeper {

    private static final Logger LOG = LoggerFactory.getLogger(SessionKeeper.class);
    private static final long POLL_MILLIS = 1000;

    private final Collection<ShardHost> shards;
    private final ClusterVersion version;
    private final ToLongFunction<ReplicaGroup> clock;

    /**
     * Does nothing yet.
     *
     * @param shards the replicas here, as they come and go
     * @param clock tells the time that a leader stamps on what it puts into the log, in milliseconds since 1970
     */
    public SessionKeeper(Collection<ShardHost> shards, ClusterVersion version, ToLongFunction<ReplicaGroup> clock) {
        this.shards = shards;
        this.version = version;
        this.clock = clock;
    }

    /** Begins to look every now and then. */
    public void begin(NodeThreads threads) {
        threads.every(POLL_MILLIS, this::poll);
    }

    /** Looks whether there is something to do. */
    void poll() {
        if (!version.isAtLeast(ClusterVersion.SECOND)) {
            return;
        }
        for (ShardHost host : shards) {
            if (host.group().status().role() == Role.LEADER) {
                host.loop().executeUnlessEnded(() -> look(host));
            }
        }
    }

    private void look(ShardHost host) {
        if (host.stateMachine().wantsLimits(SessionLimits.DEFAULTS, clock.applyAsLong(host.group()))) {
            byte[] envelope = CommandCodec.encode(Envelope.of(SessionLimits.DEFAULTS.command()));
            host.endpoint().write(envelope, new Logged(host.group().groupId()));
        }
    }

    /** What does not work is tried again by the next look. */
    private record Logged(int shard) implements ProposalCallback {

        @Override
        public void applied(Object result) {
            LOG.debug("{}: sessions are limited, idle ones have ended", GroupName.of(shard));
        }

        @Override
        public void notProposed(Refusal reason, @Nullable String leaderHint) {
            LOG.debug("{}: sessions are not limited yet: {}", GroupName.of(shard), reason);
        }

        @Override
        public void unknown() {
            LOG.debug("{}: sessions may not be limited yet", GroupName.of(shard));
        }
    }
}
