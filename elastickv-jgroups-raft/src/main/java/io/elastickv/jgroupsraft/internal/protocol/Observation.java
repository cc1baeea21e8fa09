package io.elastickv.jgroupsraft.internal.protocol;

import io.elastickv.embedded.internal.engine.FollowerProgress;
import java.util.List;
import java.util.Map;
import org.jgroups.Address;
import org.jspecify.annotations.Nullable;

/** An immutable copy of the values that other threads may ask {@link SafeRaft} for. */
record Observation(
        long base,
        long lastIndex,
        long commitIndex,
        long logBytes,
        List<FollowerProgress> followers,
        Map<String, Address> addresses,
        @Nullable Address votedFor,
        boolean coordinating,
        @Nullable String electionProblem) {

    static final Observation NONE =
            new Observation(0, 0, 0, 0, List.of(), Map.of(), null, false, "The protocol has not started.");

    static Observation of(Consensus node) {
        Leadership leadership = node.leadership();
        return new Observation(
                node.log.base(),
                node.log.durable(),
                Math.min(node.commitIndex(), node.log.durable()),
                node.log.sizeInBytes(),
                leadership == null ? List.of() : leadership.progress(),
                node.addresses(),
                node.voting.votedFor(),
                node.voting.isCoordinating(),
                node.voting.problem());
    }
}
