package io.elastickv.embedded.internal.lifecycle.disposable;

import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.placement.catalog.ReplicaKey;
import io.elastickv.embedded.internal.raft.EntryId;
import io.elastickv.embedded.internal.raft.core.model.Candidacy;
import io.elastickv.embedded.internal.raft.core.model.Configuration;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * A node's answer to the survey of a recovery. The format is in docs/formats/messages.md.
 *
 * @param id the ID of the node's data directory
 * @param roomBytes the memory that the node has for further data
 * @param committed the newest committed configuration that the node knows of each group
 * @param ended the groups that are known to have been merged away
 * @param refused the groups that the node has recently been unable to rebuild
 * @param busy the groups whose local replica is being reopened
 */
record SurvivorReport(
        String id,
        Fitness fitness,
        long roomBytes,
        Map<Integer, Replica> replicas,
        Map<Integer, Configuration> committed,
        Set<Integer> ended,
        Set<Integer> refused,
        Set<Integer> busy) {
    private static final int VERSION = 1;

    /** How well a node is suited to rebuild a group, in ascending order. */
    enum Fitness {
        /** The node is in no cluster, or does not reach the meeting place. */
        NONE,
        STOPPING,
        STAYING
    }

    /**
     * The state of a replica.
     *
     * @param led whether the replica knows a leader, which may be the replica itself
     * @param usable whether the replica has a state
     * @param hasShipped whether the replica has all entries up to the group's position in the shipped log
     * @param outdated whether the catalog records a split or a merge that the replica has not applied
     */
    record Replica(
            Candidacy candidacy,
            boolean led,
            boolean usable,
            boolean hasShipped,
            boolean outdated,
            long appliedIndex) {}

    /** Makes a node of the cluster ignore the dismissed directories, and asks for its report. */
    record Request(String cluster, List<String> dismissed, Map<Integer, EntryId> shipped) {
        byte[] encode() {
            return ByteWriter.encode(out -> {
                out.putByte(VERSION)
                        .putUtf8(cluster)
                        .putVarint(dismissed.size())
                        .putEach(dismissed, out::putUtf8);
                write(out, shipped, out::put);
            });
        }

        static Request decode(ByteBuffer bytes) {
            return ByteReader.decode(
                    "a survey for a recovery",
                    bytes,
                    in -> new Request(
                            in.expectVersion(VERSION).getUtf8(),
                            in.getList(in.getCount(1), in::getUtf8),
                            read(in, EntryId::read)));
        }
    }

    String directory() {
        return ReplicaKey.directoryOf(id);
    }

    /** Returns a copy that knows of further merged groups. */
    SurvivorReport withEnded(Set<Integer> groups) {
        Set<Integer> all = new TreeSet<>(ended);
        all.addAll(groups);
        return new SurvivorReport(id, fitness, roomBytes, replicas, committed, all, refused, busy);
    }

    byte[] encode() {
        return ByteWriter.encode(out -> {
            out.putByte(VERSION)
                    .putUtf8(id)
                    .putByte(List.of(Fitness.values()).indexOf(fitness))
                    .putVarint(roomBytes);
            write(out, replicas, replica -> writeReplica(out, replica));
            write(out, committed, members -> out.putBytes(members.encode()));
            for (Set<Integer> groups : List.of(ended, refused, busy)) {
                out.putVarint(groups.size());
                new TreeSet<>(groups).forEach(out::putVarint);
            }
        });
    }

    static SurvivorReport decode(byte[] bytes) {
        return ByteReader.decode(
                "a report for a recovery",
                bytes,
                in -> new SurvivorReport(
                        in.expectVersion(VERSION).getUtf8(),
                        in.getOneOf(List.of(Fitness.values())),
                        in.getNonNegative(),
                        read(in, SurvivorReport::readReplica),
                        read(in, SurvivorReport::readMembers),
                        readGroups(in),
                        readGroups(in),
                        readGroups(in)));
    }

    private static void writeReplica(ByteWriter out, Replica replica) {
        Candidacy one = replica.candidacy;
        out.putUtf8(one.member())
                .putVarint(one.term())
                .putVarint(one.lastTerm())
                .putVarint(one.lastIndex());
        out.putBoolean(one.intact()).putBoolean(one.votes()).putBoolean(one.campaigns());
        out.putBytes(one.committed().encode()).putBytes(one.latest().encode()).putBoolean(one.pending());
        out.putBoolean(replica.led).putBoolean(replica.usable).putBoolean(replica.hasShipped);
        out.putBoolean(replica.outdated).putVarint(replica.appliedIndex);
    }

    private static Replica readReplica(ByteReader in) {
        Candidacy candidacy = new Candidacy(
                in.getUtf8(),
                in.getNonNegative(),
                in.getNonNegative(),
                in.getNonNegative(),
                in.getBoolean(),
                in.getBoolean(),
                in.getBoolean(),
                readMembers(in),
                readMembers(in),
                in.getBoolean());
        return new Replica(
                candidacy, in.getBoolean(), in.getBoolean(), in.getBoolean(), in.getBoolean(), in.getNonNegative());
    }

    private static Configuration readMembers(ByteReader in) {
        return Configuration.decode(in.getBytes(Integer.MAX_VALUE));
    }

    private static Set<Integer> readGroups(ByteReader in) {
        return read(in, nothing -> true).keySet();
    }

    private static <T> void write(ByteWriter out, Map<Integer, T> byGroup, Consumer<T> value) {
        out.putVarint(byGroup.size());
        new TreeMap<>(byGroup).forEach((group, one) -> {
            out.putVarint(group);
            value.accept(one);
        });
    }

    private static <T> Map<Integer, T> read(ByteReader in, Function<ByteReader, T> value) {
        Map<Integer, T> byGroup = new TreeMap<>();
        for (int left = in.getCount(1); left > 0; left--) {
            byGroup.put(in.getVarint(Integer.MAX_VALUE), value.apply(in));
        }
        return byGroup;
    }
}
