package io.elastickv.embedded.internal.node.control;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Replicas that look for a leader of a group that does not have them: they were made, and fed, for a leader that was
 * lost before the group had them as members. As what they have may have been counted on, only a later configuration
 * proves to their nodes that they are not needed (see
 * {@link io.elastickv.embedded.internal.placement.catalog.ReplicaKey}). For a shard, used on its loop.
 */
final class OrphanReplicas {

    /** One that is about to become a member, or was one until now, does not look for that long. */
    private static final long PATIENCE_NANOS = 10_000_000_000L;

    /** Said several times a second while it is so. */
    private static final long SILENCE_NANOS = 5_000_000_000L;

    private record Orphan(int shard, String node) {}

    private record Heard(long sinceNanos, long lastNanos, boolean told) {}

    private final Map<Orphan, Heard> heard = new ConcurrentHashMap<>();

    /** Takes note of one; whether it has looked for a leader for long, and is yet to be told. Then it counts anew. */
    boolean isLasting(int shard, String node, long nowNanos) {
        Orphan orphan = new Orphan(shard, node);
        Heard before = heard.get(orphan);
        if (before == null || nowNanos - before.lastNanos > SILENCE_NANOS) {
            heard.values().removeIf(last -> nowNanos - last.lastNanos > SILENCE_NANOS);
            heard.put(orphan, new Heard(nowNanos, nowNanos, false));
            return false;
        }
        boolean lasting = !before.told && nowNanos - before.sinceNanos >= PATIENCE_NANOS;
        heard.put(orphan, new Heard(lasting ? nowNanos : before.sinceNanos, nowNanos, before.told));
        return lasting;
    }

    /** There is a configuration that proves it: once is enough, however long its node needs to delete the replica. */
    void told(int shard, String node) {
        heard.computeIfPresent(
                new Orphan(shard, node), (key, last) -> new Heard(last.sinceNanos, last.lastNanos, true));
    }
}
