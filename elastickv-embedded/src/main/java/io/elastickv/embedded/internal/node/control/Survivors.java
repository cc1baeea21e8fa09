package io.elastickv.embedded.internal.node.control;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.common.Answer;
import io.elastickv.embedded.internal.common.GroupName;
import io.elastickv.embedded.internal.node.replica.LocalReplicas;
import io.elastickv.embedded.internal.node.replica.ShardHost;
import io.elastickv.embedded.internal.node.replica.ShardMembers;
import io.elastickv.embedded.internal.raft.ReplicaStatus;
import io.elastickv.embedded.internal.raft.core.Configuration;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This node's side of recovering from a lost majority: reports its replicas, and restarts a group from one of them.
 *
 * <p>That replica becomes the only member of its group, under an identity that it never had: what the former members
 * say, should any of them come back, is for somebody who is no more, and nobody counts their votes. The version of the
 * new configuration is far above any that they could have got to, so whoever hears of both takes this one for the later
 * one.
 *
 * <pre>
 * left     answer: count u16 | each: group i32, last term i64, last index i64, time of the log i64, usable u8,
 *                    forgetful u8, committed configuration: length i32, bytes
 *                    | the node's {@link Reach}, which nodes of cluster version 2 omit
 * go on    group i32 | version i64 of the newest members that are known       answer: as to a change of replicas
 * </pre>
 */
public final class Survivors {

    /** RPC method: which replicas are there, and how far is each. */
    public static final int METHOD_LEFT = 20;

    /** RPC method: go on alone. */
    public static final int METHOD_GO_ON = 21;

    private static final Logger LOG = LoggerFactory.getLogger(Survivors.class);

    /** More changes of members than the lost ones can have made that nobody here has heard of. */
    private static final long LEAP = 1_000_000;

    /**
     * A replica.
     *
     * @param millis time of the newest command that it has applied
     * @param usable whether it has a state to go on from
     * @param forgetful whether it may lack something that it acknowledged, and has no leader to get it from
     * @param committed the newest members that its node knows of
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
     * A node's answer to {@link #METHOD_LEFT}.
     *
     * @param reach null if the node runs a release that does not report its connections
     */
    public record Report(List<Replica> replicas, @Nullable Reach reach) {}

    /** A request to go on alone. */
    public record GoOn(int group, long version) {

        public byte[] encode() {
            return ByteWriter.encode(out -> out.putInt(group).putLong(version));
        }

        public static GoOn decode(ByteBuffer bytes) {
            return ByteReader.decode("request to go on", bytes, in -> new GoOn(in.getInt(), in.getLong()));
        }
    }

    private final String self;
    private final Map<Integer, ShardHost> hosts;
    private final ShardMembers members;
    private final @Nullable LocalReplicas replicas;

    /**
     * @param hosts the open replicas by group; others change it
     * @param replicas null if the node is storage-less
     */
    public Survivors(
            String self, Map<Integer, ShardHost> hosts, ShardMembers members, @Nullable LocalReplicas replicas) {
        this.self = self;
        this.hosts = hosts;
        this.members = members;
        this.replicas = replicas;
    }

    /** The replicas here. */
    public List<Replica> left() {
        List<Replica> left = new ArrayList<>();
        for (ShardHost host : hosts.values()) {
            int group = host.group().groupId();
            ReplicaStatus status = host.group().status();
            Configuration known = members.of(group);
            left.add(new Replica(
                    group,
                    host.group().lastTerm(),
                    status.lastIndex(),
                    host.stateMachine().logTimeMillis(),
                    !status.stateLost(),
                    status.memoryLost() && status.leader() == null,
                    known == null ? status.committedConfiguration() : known));
        }
        return left;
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

    /** Reads what {@link #encode} gave; an IllegalArgumentException says that it is something else. */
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

    /** Lets the replica here go on alone; asking again while it does is harmless. */
    public Answer goOn(GoOn request) {
        ShardHost host = hosts.get(request.group);
        if (host == null || replicas == null || host.group().status().stateLost()) {
            return Answer.refused("node " + self + " has no replica to go on from");
        }
        String leader = host.group().status().leader();
        if (leader != null) {
            return Answer.later("node " + self + " has heard of its leader " + leader + " just now");
        }
        Configuration logged = host.group().lastConfiguration();
        if (logged != null && logged.members().equals(List.of(host.member()))) {
            return Answer.later("node " + self + " is about to lead it");
        }
        long version = Math.max(request.version, logged == null ? 0 : logged.version()) + LEAP;
        if (replicas.goOnAlone(request.group, version)) {
            LOG.warn(
                    "node {}: {} goes on from the replica here alone, as it was told to: what only its other replicas"
                            + " had is lost",
                    self,
                    GroupName.of(request.group));
        }
        return Answer.later("node " + self + " opens its replica anew");
    }
}
