package io.elastickv.embedded.internal.replicas.control;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.raft.contract.ReplicaStatus;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import io.elastickv.embedded.internal.replicas.replica.LocalReplicas;
import io.elastickv.embedded.internal.replicas.replica.ShardHost;
import io.elastickv.embedded.internal.replicas.replica.ShardMembers;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements this node's part in recovering a Raft group that has lost the majority of its replicas. The node reports
 * the state of its local replicas. On request, the node restarts a group from the local replica.
 *
 * <p>When a Raft group is restarted from one replica, that replica becomes the group's only member and gets a new
 * member ID. Former members that return later cannot interfere. They address their messages to the old member ID, which
 * no longer exists, and their votes are not counted.
 *
 * <p>A restarted group's Raft configuration gets a version number far higher than any version that the former members
 * could have reached. A node may later receive both the new configuration and an old configuration from a former
 * member. The high version number makes the node treat the new configuration as the more recent.
 *
 * <pre>
 * left     response: count u16 | each: group i32, last term i64, last index i64, log time i64, usable u8,
 *                    forgetful u8, committed configuration: length i32, bytes
 *                    | the node's {@link Reach}, which nodes of cluster version 2 omit
 * go on    group i32 | version i64 of the newest known configuration
 *          response: the same as for a change in {@link ReplicaProtocol}
 * </pre>
 */
public final class Survivors {

    private static final Logger LOG = LoggerFactory.getLogger(Survivors.class);

    /**
     * The amount by which the Raft configuration's version is raised when a group restarts from a single replica. The
     * lost members may have made membership changes that the survivors never saw. This amount is larger than any
     * possible number of such changes.
     */
    private static final long VERSION_GAP = Configuration.RECOVERY_VERSION_GAP;

    /**
     * The state of a surviving replica.
     *
     * @param millis the timestamp of the newest command that the replica has applied
     * @param usable whether the replica has a state from which the group can continue
     * @param forgetful whether the replica may have lost log entries that it had acknowledged, and has no leader from
     *     which to fetch the entries again
     * @param committed the newest configuration that the replica's node knows, or an uncommitted removal from three
     *     voters
     */
    public record Replica(
            int group,
            long lastTerm,
            long lastIndex,
            long millis,
            boolean usable,
            boolean forgetful,
            Configuration committed) {

        public boolean isMoreCompleteThan(@Nullable Replica other) {
            return other == null
                    || lastTerm > other.lastTerm
                    || (lastTerm == other.lastTerm && lastIndex > other.lastIndex);
        }
    }

    /**
     * A node's answer to {@code RpcMethods.SURVIVING_REPLICAS}.
     *
     * @param reach null if the node runs a release that does not report its connections
     */
    public record Report(List<Replica> replicas, @Nullable Reach reach) {}

    /** A request to continue as the only member of a group. */
    public record ContinueAlone(int group, long version) {

        public byte[] encode() {
            return ByteWriter.encode(out -> out.putInt(group).putLong(version));
        }

        public static ContinueAlone decode(ByteBuffer bytes) {
            return ByteReader.decode(
                    "request to restart a group", bytes, in -> new ContinueAlone(in.getInt(), in.getLong()));
        }
    }

    private final String self;
    private final Map<Integer, ShardHost> hosts;
    private final ShardMembers members;
    private final @Nullable LocalReplicas replicas;

    /**
     * Creates an instance.
     *
     * @param hosts a live view of the open replicas, by group
     * @param replicas the local replicas, or null if the node is storage-less
     */
    public Survivors(
            String self, Map<Integer, ShardHost> hosts, ShardMembers members, @Nullable LocalReplicas replicas) {
        this.self = self;
        this.hosts = hosts;
        this.members = members;
        this.replicas = replicas;
    }

    /** Returns the state of each replica on this node. */
    public List<Replica> left() {
        List<Replica> left = new ArrayList<>();
        for (ShardHost host : hosts.values()) {
            int group = host.groupId();
            ReplicaStatus status = host.group().status();
            Configuration known = members.of(group);
            left.add(new Replica(
                    group,
                    host.group().lastTerm(),
                    status.lastIndex(),
                    host.stateMachine().logTimeMillis(),
                    !status.stateLost(),
                    status.memoryLost() && status.leader() == null,
                    electorate(host, known == null ? status.committedConfiguration() : known)));
        }
        return left;
    }

    /**
     * Returns the configuration whose majority the group needs. An uncommitted removal counts in a group without a
     * leader, because this replica ignores the removed voter, and refuses to vote for a replica that lacks the removal.
     */
    private static Configuration electorate(ShardHost host, Configuration committed) {
        Configuration logged = host.group().members().lastConfiguration();
        return logged != null
                        && host.group().status().leader() == null
                        && logged.version() > committed.version()
                        && committed.voters().size() == 3
                        && logged.voters().size() == 2
                ? logged
                : committed;
    }

    public static byte[] encode(Report report) {
        List<Replica> left = report.replicas;
        Reach reach = report.reach;
        return ByteWriter.encode(out -> {
            out.putShort(left.size());
            for (Replica replica : left) {
                byte[] committed = replica.committed.encode();
                out.putInt(replica.group);
                out.putLong(replica.lastTerm);
                out.putLong(replica.lastIndex);
                out.putLong(replica.millis);
                out.putBoolean(replica.usable);
                out.putBoolean(replica.forgetful);
                out.putInt(committed.length);
                out.putRaw(committed);
            }
            if (reach != null) {
                reach.write(out);
            }
        });
    }

    /** Decodes the output of {@link #encode}, or throws {@link IllegalArgumentException} if the bytes are malformed. */
    public static Report decode(byte[] bytes) {
        return ByteReader.decodeNext(
                "replicas of a node",
                ByteBuffer.wrap(bytes),
                in -> new Report(
                        in.getList(in.getShort(), () -> readReplica(in)), in.hasRemaining() ? Reach.read(in) : null));
    }

    private static Replica readReplica(ByteReader in) {
        return new Replica(
                in.getInt(),
                in.getLong(),
                in.getLong(),
                in.getLong(),
                in.getBoolean(),
                in.getBoolean(),
                Configuration.decode(in.getRaw(in.getInt())));
    }

    /**
     * Makes the local replica continue as the only member of its group. The request may be repeated while the replica
     * restarts.
     */
    public Answer continueAlone(ContinueAlone request) {
        ShardHost host = hosts.get(request.group);
        if (host == null || replicas == null || host.group().status().stateLost()) {
            return Answer.refused("node " + self + " has no usable replica from which to restart the group");
        }
        String leader = host.group().status().leader();
        if (leader != null) {
            return Answer.later("node " + self + " has just learned that the group has a leader, " + leader);
        }
        Configuration logged = host.group().members().lastConfiguration();
        if (logged != null && logged.members().equals(List.of(host.member()))) {
            return Answer.later("node " + self + " is about to become the group's leader");
        }
        long version = Math.max(request.version, logged == null ? 0 : logged.version()) + VERSION_GAP;
        if (replicas.continueAlone(request.group, version)) {
            LOG.warn(
                    "node {}: {} continues with this node's replica as its only member, as"
                            + " requested. Any writes that only the other replicas had are lost",
                    self,
                    GroupName.of(request.group));
        }
        return Answer.later("node " + self + " is reopening its replica");
    }
}
