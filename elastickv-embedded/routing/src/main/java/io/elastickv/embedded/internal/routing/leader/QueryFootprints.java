package io.elastickv.embedded.internal.routing.leader;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.field.KeyBounds;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.query.KeyLockQuery;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.RangeQuery;
import io.elastickv.embedded.internal.command.query.TransactionQuery;
import io.elastickv.embedded.internal.servicestate.Footprint;
import io.elastickv.embedded.internal.servicestate.Footprint.Access;
import io.elastickv.embedded.internal.servicestate.KeyRanges;
import io.elastickv.embedded.internal.storage.engine.ByteKey;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Determines the keys and ranges that a query occupies in the {@link LockTable}. */
final class QueryFootprints {

    private QueryFootprints() {}

    static Footprint ofLocks(KeyLockQuery.Acquire acquire) {
        Map<ByteKey, Access> keys = new LinkedHashMap<>();
        acquire.shared().forEach(key -> keys.put(new ByteKey(key), Access.SHARED));
        acquire.exclusive().forEach(key -> keys.put(new ByteKey(key), Access.EXCLUSIVE));
        return new Footprint(acquire.owner(), keys, List.of(), false);
    }

    /** Returns the keys and ranges in which the locks of a prepared transaction can block the query. */
    static Footprint ofRead(Query query) {
        Map<ByteKey, Access> keys = new LinkedHashMap<>();
        List<Footprint.Range> ranges = new ArrayList<>();
        query.keysRead().forEach(key -> keys.put(new ByteKey(key), Access.SHARED));
        RangeQuery.InSlot inSlot = query.rangeRead();
        if (inSlot != null) {
            ranges.add(shared(inSlot.slot(), inSlot.keys()));
        }
        for (TransactionQuery.Check check : query.checks()) {
            Command.Requirement required = check.read();
            if (required.condition() instanceof Precondition.OnRange range) {
                ranges.add(shared(KeySlot.of(required.key()), range.keys()));
            } else {
                keys.put(new ByteKey(required.key()), Access.SHARED);
            }
        }
        return new Footprint(null, keys, ranges, false);
    }

    private static Footprint.Range shared(int slot, KeyBounds keys) {
        return new Footprint.Range(slot, KeyRanges.accessible(keys), Access.SHARED);
    }
}
