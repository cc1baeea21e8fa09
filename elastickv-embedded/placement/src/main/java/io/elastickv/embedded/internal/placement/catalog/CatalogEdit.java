package io.elastickv.embedded.internal.placement.catalog;

import io.elastickv.embedded.internal.placement.plan.model.Operation;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** A builder for the change from one revision of the catalog to the next. This class is not thread-safe. */
public final class CatalogEdit {

    private final CatalogState from;
    private final Map<String, @Nullable CatalogNode> nodes = new TreeMap<>();
    private final Map<Integer, @Nullable CatalogShard> shards = new TreeMap<>();
    private final Map<Long, @Nullable CatalogOperation> running = new TreeMap<>();
    private final Map<Integer, @Nullable Tombstone> tombstones = new TreeMap<>();
    private final List<PastOperation> ended = new ArrayList<>();
    private final Set<Long> forgotten = new TreeSet<>();
    private CatalogSettings settings;
    private int nextShard;
    private long nextOperation;

    CatalogEdit(CatalogState from) {
        this.from = from;
        this.settings = from.settings();
        this.nextShard = from.nextShard();
        this.nextOperation = from.nextOperation();
    }

    public @Nullable CatalogNode node(String name) {
        return nodes.containsKey(name) ? nodes.get(name) : from.nodes().get(name);
    }

    /**
     * Returns the record of the Raft group with this id, or null if the group does not exist. The group can be a shard
     * or the group that stores the cluster's metadata. The record includes the changes that this builder has collected
     * so far.
     */
    public @Nullable CatalogShard group(int id) {
        return shards.containsKey(id) ? shards.get(id) : from.group(id);
    }

    public @Nullable CatalogOperation operation(long id) {
        return running.containsKey(id) ? running.get(id) : from.running().get(id);
    }

    public CatalogEdit put(CatalogNode node) {
        nodes.put(node.name(), node);
        return this;
    }

    public CatalogEdit removeNode(String name) {
        nodes.put(name, null);
        return this;
    }

    public CatalogEdit put(CatalogShard shard) {
        shards.put(shard.id(), shard);
        return this;
    }

    /** Replaces the record of a Raft group with a changed copy. Does nothing if the group does not exist. */
    public void update(int id, UnaryOperator<CatalogShard> change) {
        CatalogShard shard = group(id);
        if (shard != null) {
            put(change.apply(shard));
        }
    }

    public CatalogEdit removeShard(int id) {
        shards.put(id, null);
        return this;
    }

    public CatalogEdit put(CatalogOperation operation) {
        running.put(operation.id(), operation);
        return this;
    }

    public CatalogEdit end(PastOperation past) {
        running.put(past.id(), null);
        // The history of finished operations has a size limit, and drops the operations with the earliest end times
        // first. If the clock has gone backwards, the operation that just ended would look old and be dropped too
        // early. To prevent that, raise its end time to at least the latest end time in the history.
        long least = ended.isEmpty()
                ? from.lastEndMillis()
                : ended.get(ended.size() - 1).endedMillis();
        if (past.operation() instanceof Operation.ReleaseNode release) {
            CatalogNode released = from.nodes().get(release.node());
            least = Math.max(least, released == null ? 0 : released.joinedMillis());
        }
        ended.add(past.endedMillis() >= least ? past : past.endedAt(least));
        return this;
    }

    /** Deletes an operation from the history of finished operations. */
    public CatalogEdit forget(PastOperation past) {
        forgotten.add(past.id());
        return this;
    }

    public CatalogEdit put(Tombstone tombstone) {
        tombstones.put(tombstone.shard(), tombstone.nodes().isEmpty() ? null : tombstone);
        return this;
    }

    /** Takes the node off the lists of nodes that must still delete their replica of a merged shard. */
    public CatalogEdit removeFromTombstones(String node) {
        Map<Integer, @Nullable Tombstone> all = new TreeMap<>(from.tombstones());
        all.putAll(tombstones);
        for (Tombstone tombstone : all.values()) {
            if (tombstone != null && tombstone.nodes().contains(node)) {
                put(new Tombstone(
                        tombstone.shard(),
                        tombstone.nodes().stream()
                                .filter(other -> !other.equals(node))
                                .toList()));
            }
        }
        return this;
    }

    public CatalogEdit put(CatalogSettings other) {
        settings = other;
        return this;
    }

    /** Allocates the id for a new shard. */
    public int takeShard() {
        return nextShard++;
    }

    /** Allocates the id for a new operation. */
    public long takeOperation() {
        return nextOperation++;
    }

    /** Returns whether this edit contains no changes. */
    public boolean isEmpty() {
        return nodes.isEmpty()
                && shards.isEmpty()
                && running.isEmpty()
                && tombstones.isEmpty()
                && ended.isEmpty()
                && forgotten.isEmpty()
                && settings.equals(from.settings())
                && nextShard == from.nextShard()
                && nextOperation == from.nextOperation();
    }

    /**
     * Returns the collected changes as a delta, which leads from the catalog revision that this builder started with to
     * the next revision. This method does not validate the resulting catalog. Validation happens when the delta is
     * applied.
     *
     * @param millis the time of the new revision, in milliseconds since 1970
     */
    public CatalogDelta toDelta(long millis) {
        List<CatalogDelta.Entry> entries = new ArrayList<>();
        long to = from.revision() + 1;
        entries.add(entry(CatalogKeys.REVISION, CatalogCodec.encode(new CatalogCodec.Revision(to, millis))));
        if (!settings.equals(from.settings())) {
            entries.add(entry(CatalogKeys.SETTINGS, CatalogCodec.encode(settings)));
        }
        if (nextShard != from.nextShard() || nextOperation != from.nextOperation()) {
            entries.add(entry(
                    CatalogKeys.COUNTERS, CatalogCodec.encode(new CatalogCodec.Counters(nextShard, nextOperation))));
        }
        nodes.forEach((name, node) ->
                entries.add(entry(CatalogKeys.node(name), node == null ? null : CatalogCodec.encode(node))));
        shards.forEach((id, shard) -> entries.add(entry(
                id == Catalog.GROUP ? CatalogKeys.SELF : CatalogKeys.shard(id),
                shard == null ? null : CatalogCodec.encode(shard))));
        running.forEach((id, operation) -> entries.add(
                entry(CatalogKeys.operation(id), operation == null ? null : CatalogCodec.encode(operation))));
        tombstones.forEach((shard, tombstone) -> entries.add(
                entry(CatalogKeys.tombstone(shard), tombstone == null ? null : CatalogCodec.encode(tombstone))));
        for (PastOperation past : ended) {
            entries.add(entry(CatalogKeys.past(past.id()), CatalogCodec.encode(past)));
        }
        forgotten.forEach(id -> entries.add(entry(CatalogKeys.past(id), null)));
        forgetOldest(entries);
        return new CatalogDelta(from.revision(), to, entries);
    }

    private void forgetOldest(List<CatalogDelta.Entry> entries) {
        List<PastOperation> all = new ArrayList<>(from.past());
        all.removeIf(past -> forgotten.contains(past.id()));
        int surplus = Math.min(all.size(), all.size() + ended.size() - CatalogState.MAX_PAST);
        for (int i = 0; i < surplus; i++) {
            entries.add(entry(CatalogKeys.past(all.get(i).id()), null));
        }
    }

    private static CatalogDelta.Entry entry(String key, byte @Nullable [] value) {
        return new CatalogDelta.Entry(key, value);
    }
}
