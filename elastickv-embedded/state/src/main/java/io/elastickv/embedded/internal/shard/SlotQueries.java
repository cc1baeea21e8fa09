package io.elastickv.embedded.internal.shard;

import io.elastickv.embedded.internal.command.MergeChunk;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.command.query.CoordinationQuery;
import io.elastickv.embedded.internal.command.query.InventoryQuery;
import io.elastickv.embedded.internal.command.query.KeyWaitQuery;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.command.query.SlotAnswer;
import io.elastickv.embedded.internal.command.query.SlotQuery;
import io.elastickv.embedded.internal.command.query.SlotQuery.Entries.Detail;
import io.elastickv.embedded.internal.command.query.TransactionQuery;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import io.elastickv.embedded.internal.storage.ShardStore;
import io.elastickv.embedded.internal.storage.Timed;
import io.elastickv.embedded.internal.storage.engine.EntryInfo;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Answers a {@link SlotQuery}. Queries about maps may run on any thread, and all other queries must run on the thread
 * that applies the shard's log.
 */
final class SlotQueries {
    private static final byte[] NOTHING = {};
    private static final int KEYS_PER_READ = 128;
    private static final int PAGE_ENTRIES = 1_000;
    private static final long PAGE_BYTES = 1 << 20;

    private SlotQueries() {}

    /**
     * Answers a query.
     *
     * @param version the version of the last applied command
     */
    public static QueryResult answer(AppliedState state, SlotQuery query, long version, long readTimeMillis) {
        long now = Math.max(readTimeMillis, state.store.logTimeMillis());
        if (!state.owned.contains(query.slot())) {
            return new QueryResult.WrongShard(state.epoch);
        } else if (query instanceof SlotQuery.Changes changes) {
            return state.system.feeds.read(changes, version, now);
        } else if (query instanceof CoordinationQuery turn) {
            return state.system.leases.answer(turn, now);
        } else if (query instanceof TransactionQuery observe) {
            return TransactionQueries.answer(state, observe, version, now);
        } else if (query instanceof KeyWaitQuery wait) {
            return state.system.keyWaits.answer(wait, now);
        } else if (query instanceof InventoryQuery inventory) {
            return InventoryQueries.answer(state, inventory, now);
        }
        SlotQuery.Entries asked = (SlotQuery.Entries) query;
        int last = Math.min(asked.lastSlot(), state.owned.endOfRun(asked.slot()));
        QueryResult page = asked.detail() == Detail.COUNT
                ? new SlotAnswer.Entries(count(state.store, asked, last, now), List.of(), last + 1, NOTHING)
                : entries(state.store, asked, last, now);
        state.store.checkKept(last);
        return page;
    }

    static @Nullable StoredValue withoutValue(@Nullable EntryInfo entry) {
        return entry == null ? null : new StoredValue(NOTHING, entry.version(), entry.expiresAtMillis());
    }

    /** A hidden key is listed only if the query's prefix names the key's space. Other system keys are never listed. */
    private static boolean isListed(SlotQuery.Entries query, byte[] key) {
        return !ReservedKeys.isSystem(key) || ReservedKeys.spaceOfPrefix(query.prefix()) != HiddenKeys.VISIBLE;
    }

    /** Counts the entries of a map from the store's counters. The query's prefix must be that of the whole map. */
    private static long count(ShardStore store, SlotQuery.Entries query, int last, long now) {
        if (query.afterKey().length == 0) {
            return store.countMap(query.prefix(), query.slot(), last, now);
        }
        // Only a node of the previous release sends a count query with an afterKey. Such a node counts a map's entries
        // in several requests, and its last request stopped at afterKey, in the middle of a slot. Count the rest of
        // that slot, and then add the following slots.
        KeyInterval unread = KeyInterval.withPrefix(query.prefix()).after(query.afterKey());
        long inSlot = store.read(query.slot(), reader -> reader.countLive(unread, now));
        return inSlot + (query.slot() < last ? store.countMap(query.prefix(), query.slot() + 1, last, now) : 0);
    }

    private static SlotAnswer.Entries entries(ShardStore store, SlotQuery.Entries query, int last, long now) {
        List<MergeChunk.Entry> found = new ArrayList<>();
        long bytes = 0;
        KeyInterval ofMap = KeyInterval.withPrefix(query.prefix());
        int slot = store.nextSlot(query.slot(), query.prefix());
        KeyInterval unread =
                slot == query.slot() && query.afterKey().length > 0 ? ofMap.after(query.afterKey()) : ofMap;
        while (slot <= last) {
            KeyInterval interval = unread;
            List<byte[]> keys = store.read(slot, reader -> reader.keys(interval, false, KEYS_PER_READ));
            for (byte[] key : keys) {
                StoredValue value = query.detail() == Detail.VALUES
                        ? store.get(slot, key)
                        : withoutValue(store.describe(slot, key));
                if (value == null || Timed.isExpired(value.expiresAtMillis(), now) || !isListed(query, key)) {
                    continue;
                }
                found.add(new MergeChunk.Entry(key, value));
                bytes += key.length + value.value().length;
                if (found.size() == PAGE_ENTRIES || bytes >= PAGE_BYTES) {
                    return new SlotAnswer.Entries(found.size(), found, slot, key);
                }
            }
            if (keys.size() == KEYS_PER_READ) {
                unread = ofMap.after(keys.get(keys.size() - 1));
            } else {
                unread = ofMap;
                slot = store.nextSlot(slot + 1, query.prefix());
            }
        }
        return new SlotAnswer.Entries(found.size(), found, last + 1, NOTHING);
    }
}
