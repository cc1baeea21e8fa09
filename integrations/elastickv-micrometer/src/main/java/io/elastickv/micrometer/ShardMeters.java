package io.elastickv.micrometer;

import io.elastickv.api.NodeStatistics.Replica;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import java.util.List;

/**
 * Publishes the latest measurements of a node's replicas. Registers meters for new shards, and removes the meters of
 * the shards that have left the node. Not thread-safe.
 */
final class ShardMeters {

    private final ChangingMeters meters;
    private final Tags nodeTags;

    ShardMeters(MeterRegistry registry, Tags nodeTags) {
        this.meters = new ChangingMeters(registry);
        this.nodeTags = nodeTags;
    }

    void update(List<Replica> replicas) {
        meters.update(() -> replicas.forEach(this::publish));
    }

    private void publish(Replica replica) {
        Tags tags = nodeTags.and("shard", Integer.toString(replica.shard()));
        meters.counter("elastickv.shard.reads", "Reads that this replica has served", tags, replica.reads());
        meters.counter("elastickv.shard.writes", "Writes that this replica has applied", tags, replica.writes());
        meters.gauge("elastickv.shard.entries", "Entries in this replica", tags, replica.entries());
        meters.gauge("elastickv.shard.leader", "1 if this replica leads its shard", tags, replica.leader() ? 1 : 0);
        replica.followerLags()
                .forEach((follower, lag) -> meters.gauge(
                        "elastickv.replica.lag",
                        "Committed log entries that a follower lacks",
                        tags.and("follower", follower),
                        lag));
    }
}
