package io.elastickv.embedded.internal.inventory;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.command.query.InventoryAnswer;
import io.elastickv.embedded.internal.command.query.InventoryAnswer.Item;
import io.elastickv.embedded.internal.command.query.InventoryQuery;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Reads the maps or the watches of all shards, one shard after another, and adds up their parts. */
final class ShardInventories {
    private static final byte[] START = {};

    private ShardInventories() {}

    /** Returns the totals. Blocks until all shards have answered or the store's timeout has passed. */
    static Collection<Item> read(Store store, InventoryQuery.Subject subject) {
        long deadlineNanos = store.deadlineNanos();
        store.await(false, here -> here.whenActive(ClusterFeature.INVENTORY));
        Map<byte[], Item> totals = new TreeMap<>(Arrays::compareUnsigned);
        List<Item> ofShard = new ArrayList<>();
        int lastSlot = 0;
        for (int slot = 0; slot < KeySlot.COUNT; ) {
            InventoryQuery query = new InventoryQuery(
                    subject,
                    slot,
                    ofShard.isEmpty() ? START : ofShard.get(ofShard.size() - 1).id());
            InventoryAnswer page =
                    store.until(deadlineNanos).await(false, here -> here.read(query, InventoryAnswer.class));
            if (!ofShard.isEmpty() && page.lastSlot() != lastSlot) {
                // A split or a merge has changed the shard's slots since the earlier pages were read, so read the shard
                // again from the start.
                ofShard.clear();
                continue;
            }
            lastSlot = page.lastSlot();
            ofShard.addAll(page.items());
            if (!page.more()) {
                ofShard.forEach(item -> totals.merge(item.id(), item, Item::plus));
                ofShard.clear();
                slot = lastSlot + 1;
            }
        }
        return totals.values();
    }
}
