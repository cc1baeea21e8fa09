package io.elastickv.embedded.internal.member;

import io.elastickv.api.ClusterMember;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.codec.Writable;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.member.MemberReply.Status;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Finds out which of some nodes are running, as seen from the leader of the table's shard. With that one point of view,
 * a node that has bad connections cannot remove healthy members. Thread-safe.
 */
final class MemberSurvey {
    private static final long ANSWER_NANOS = 1_000_000_000L;

    /** A node as a member, with the time since the node has started or was last removed. */
    record Identity(ClusterMember member, long ageNanos) implements Writable {
        @Override
        public void writeTo(ByteWriter out) {
            MemberTable.writeMember(out, member);
            out.putNonNegative(ageNanos);
        }

        static Identity read(ByteReader in) {
            return new Identity(MemberTable.readMember(in), in.getNonNegative());
        }
    }

    private final Map<String, Identity> present = new ConcurrentHashMap<>();
    private final Set<String> absent = ConcurrentHashMap.newKeySet();

    static CompletableFuture<MemberSurvey> of(Stream<String> nodes, MemberLinks links) {
        MemberSurvey survey = new MemberSurvey();
        return Futures.all(nodes.distinct()
                        .map(node -> links.sendThroughLeader(
                                        MemberRequest.of(MemberRequest.Kind.IDENTIFY, node, ANSWER_NANOS))
                                .thenAccept(reply -> survey.record(node, reply))))
                .thenApply(done -> survey);
    }

    private void record(String node, MemberReply reply) {
        if (reply.status() == Status.OK) {
            add(ByteReader.decode("a member's identity", UnsafeBytes.array(reply.body()), Identity::read));
        } else if (reply.status() != Status.BUSY) {
            absent.add(node);
        }
    }

    void add(Identity identity) {
        present.put(identity.member.name(), identity);
    }

    /** Returns a modifiable list of the members that the table should have. */
    List<ClusterMember> correct(MemberTable table, List<ClusterMember> suspects) {
        List<ClusterMember> members = new ArrayList<>(table.members());
        members.removeIf(member -> {
            Identity found = present.get(member.name());
            return found == null
                    ? suspects.contains(member) && absent.contains(member.name())
                    : !found.member.equals(member);
        });
        if (members.stream().map(ClusterMember::name).allMatch(absent::contains)) {
            members.clear(); // The whole cluster has restarted, so the stored members need no time to answer.
        }
        present.values().stream()
                .sorted(Comparator.comparingLong(Identity::ageNanos).reversed())
                .map(Identity::member)
                .filter(member -> !table.members().contains(member) && !table.hasLeft(member))
                .forEach(members::add);
        return members;
    }
}
