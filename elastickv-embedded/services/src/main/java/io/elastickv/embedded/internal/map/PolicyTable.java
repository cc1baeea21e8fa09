package io.elastickv.embedded.internal.map;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.api.MapPolicy;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.client.call.ApiMapping;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The stored form of the policies of all maps. The table is stored in several slots, so that reading it does not depend
 * on any one shard (ADR 0091). Not thread-safe.
 *
 * <p>A policy that a node's settings have named has a revision, which every deliberate change raises. A node can thus
 * tell such a change from the effects of an import or a deletion.
 */
final class PolicyTable {
    static final int COPIES = 8;

    private static final int SLOTS_PER_COPY = KeySlot.COUNT / COPIES;
    private static final int MAX_BYTES = 64 << 10;
    private static final int FORMAT = 1;

    /** Starts the name of a row that holds a revision. Nodes of cluster version 5 keep the row as an unused policy. */
    private static final String REVISION = "\0revision:";

    /**
     * @param cluster a positive hash of the cluster's ID, because the numbers of two clusters are not comparable
     * @param borrowed whether the policy comes from the properties for a similar name. Older nodes drop this mark.
     */
    private record Revision(long cluster, long number, boolean borrowed) {}

    private final SortedMap<String, MapPolicy> policies = new TreeMap<>();
    private final SortedMap<String, Revision> revisions = new TreeMap<>();

    private PolicyTable() {}

    static Bytes key(int copy) {
        return HiddenKeys.of(
                HiddenKeys.SETTING,
                copy * SLOTS_PER_COPY + SLOTS_PER_COPY / 2,
                "map-policies".getBytes(StandardCharsets.UTF_8));
    }

    /** Returns the copy that is most likely in the same shard as a key. */
    static int copyNear(Bytes key) {
        return KeySlot.of(key) / SLOTS_PER_COPY;
    }

    Map<String, MapPolicy> policies() {
        return policies;
    }

    /** Returns the maps that the settings of any node have named, even if their policies have been removed. */
    Set<String> mapsInSettings() {
        return revisions.keySet();
    }

    /** Changes a policy deliberately. The time orders the changes even if the earlier revision was deleted. */
    void change(String map, MapPolicy policy, boolean inSettings, boolean borrowed, String clusterId, long wallMillis) {
        if (policy.equals(MapPolicy.none())) {
            policies.remove(map);
            exempt(map);
        } else {
            policies.put(map, policy);
        }
        Revision before = revisions.get(map);
        if (inSettings || (before != null && before.cluster == hash(clusterId))) {
            long number = Math.max(wallMillis, before == null ? 1 : before.number + 1);
            revisions.put(map, new Revision(hash(clusterId), number, borrowed));
        } else if (before != null) {
            revisions.put(map, new Revision(before.cluster, before.number, false));
        }
        checkSize();
    }

    /** Returns whether the table has an entry for a map, other than a borrowed policy. */
    boolean hasOwnPolicy(String map) {
        Revision revision = revisions.get(map);
        return revision == null ? policies.containsKey(map) : !revision.borrowed;
    }

    /** Returns the default policy. One that was imported from another cluster must not delete this cluster's data. */
    MapPolicy defaultPolicy(String clusterId) {
        Revision revision = revisions.get(MapPolicies.DEFAULT);
        return revision != null && revision.cluster == hash(clusterId)
                ? policies.getOrDefault(MapPolicies.DEFAULT, MapPolicy.none())
                : MapPolicy.none();
    }

    /** Marks a map without a policy as unlimited if there is room, and returns whether the table has changed. */
    boolean exempt(String map) {
        return !policies.containsKey(map)
                && !revisions.containsKey(map)
                && hasRoomForMarks()
                && policies.put(map, MapPolicy.none()) == null;
    }

    /** Marks are the revisions and the rows without limits. They do not take the room of policies. */
    private boolean hasRoomForMarks() {
        return encode(true).length() - encode(false).length() <= MAX_BYTES;
    }

    void checkRoomForRevision(String map) {
        if (!revisions.containsKey(map) && !hasRoomForMarks()) {
            throw ApiMapping.invalid("The names of the maps that override the default policy exceed 64 KiB."
                    + " Use exemptFromDefaultPolicy() on every node.");
        }
    }

    void checkSize() {
        if (encode(false).length() > MAX_BYTES) {
            throw ApiMapping.invalid("The policies of all maps exceed 64 KiB. Remove the policies of unused maps.");
        }
    }

    /** Takes over the policies from settings in {@code known}, unless this table has the same or a later revision. */
    void keepSettings(PolicyTable known, String clusterId, Set<String> ownSettings) {
        long cluster = hash(clusterId);
        known.revisions.forEach((map, kept) -> {
            Revision stored = revisions.get(map);
            boolean current = stored != null
                    && stored.cluster == cluster
                    && (kept.cluster != cluster || stored.number >= kept.number);
            if (!current && (kept.cluster == cluster || ownSettings.contains(map))) {
                revisions.put(map, new Revision(cluster, kept.number, kept.borrowed));
                policies.put(map, known.policies.getOrDefault(map, MapPolicy.none()));
            }
        });
    }

    private static long hash(String clusterId) {
        return Integer.toUnsignedLong(clusterId.hashCode()) + 1;
    }

    Bytes encode() {
        return encode(true);
    }

    private Bytes encode(boolean withMarks) {
        Map<String, Revision> withRevisions = withMarks ? revisions : Map.of();
        byte[] table = ByteWriter.encode(out -> {
            out.putByte(FORMAT);
            withRevisions.forEach((map, revision) -> out.putText(REVISION + map)
                    .putVarint(revision.cluster)
                    .putVarint(revision.borrowed ? 1 : 0)
                    .putVarint(revision.number));
            policies.forEach((map, policy) -> {
                if (!policy.equals(MapPolicy.none()) || (withMarks && !revisions.containsKey(map))) {
                    out.putText(map)
                            .putVarint(policy.timeToLive().orElse(Duration.ZERO).toMillis())
                            .putVarint(policy.timeToIdle().orElse(Duration.ZERO).toMillis())
                            .putVarint(policy.maxSize().orElse(0));
                }
            });
        });
        return UnsafeBytes.wrap(table);
    }

    static boolean isReadable(Bytes table) {
        try {
            decode(table);
            return true;
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    /** Decodes a table, which is null if the cluster has none. */
    static PolicyTable decode(@Nullable Bytes table) {
        PolicyTable result = new PolicyTable();
        return table == null
                ? result
                : ByteReader.decode("the map policies", UnsafeBytes.array(table), in -> {
                    in.expectVersion(FORMAT);
                    while (in.hasRemaining()) {
                        result.addRow(in.getText(), in.getVarint(), in.getVarint(), in.getVarint());
                    }
                    return result;
                });
    }

    private void addRow(String name, long first, long second, long third) {
        if (name.startsWith(REVISION)) {
            revisions.put(name.substring(REVISION.length()), new Revision(first, third, second == 1));
        } else {
            policies.put(name, policy(first, second, third));
        }
    }

    private static MapPolicy policy(long liveMillis, long idleMillis, long maxSize) {
        MapPolicy policy = maxSize == 0 ? MapPolicy.none() : MapPolicy.none().withMaxSize(maxSize);
        policy = liveMillis == 0 ? policy : policy.withTimeToLive(Duration.ofMillis(liveMillis));
        return idleMillis == 0 ? policy : policy.withTimeToIdle(Duration.ofMillis(idleMillis));
    }
}
