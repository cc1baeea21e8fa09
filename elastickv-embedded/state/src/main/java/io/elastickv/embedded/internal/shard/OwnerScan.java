package io.elastickv.embedded.internal.shard;

import io.elastickv.api.Bytes;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.collection.Head;
import io.elastickv.embedded.internal.collection.Owner;
import io.elastickv.embedded.internal.command.field.StoredValue;
import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import io.elastickv.embedded.internal.storage.SlotReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the owner records of a shard, a few at a time, and finds the collections whose pages are no longer needed (ADR
 * 0057). Only one thread at a time may use an instance, and that thread must not be an event loop.
 *
 * <p>This class may safely look for unused pages in the local replica without a read index, although the replica may be
 * outdated. A collection's pages are stored under the collection's id, and the id of a deleted collection is never used
 * again. Pages that were unused in an outdated state are therefore still unused now. An outdated replica can only delay
 * the removal of unused pages.
 */
public final class OwnerScan {
    private static final Logger LOG = LoggerFactory.getLogger(OwnerScan.class);
    private static final byte[] PREFIX = ReservedKeys.systemPrefix(HiddenKeys.OWNER);
    private static final KeyInterval OWNERS = KeyInterval.withPrefix(PREFIX);

    /** The reasons why an owner record needs attention. */
    public enum State {
        /** No head names the collection's id any more. */
        ORPHANED,
        /** The collection exists, but some of its pages are no longer part of the collection. */
        HAS_DETACHED_PAGES,
        /**
         * An import has not yet written the collection's head. The record's value is the key of the import's marker.
         */
        IMPORTING
    }

    /** An owner record that needs attention. */
    public record Finding(State state, Bytes key, Bytes value, long version) {}

    private int slot;
    private KeyInterval unread = OWNERS;

    /** Returns whether the next call of {@link #next} starts with the shard's first owner record. */
    public boolean isAtStart() {
        return slot == 0 && unread.equals(OWNERS);
    }

    /** Examines up to {@code limit} further owner records. After the last record, the scan returns to its start. */
    public List<Finding> next(ShardStateMachine shard, int limit) {
        return shard.read(state -> state.owned.isEmpty() ? List.of() : next(state, limit));
    }

    private List<Finding> next(AppliedState state, int limit) {
        List<Finding> findings = new ArrayList<>();
        for (int left = limit; left > 0; ) {
            int occupied = state.store.nextSlot(Math.max(slot, state.owned.first()), PREFIX);
            if (occupied > state.owned.last()) {
                moveTo(0);
                break;
            } else if (occupied != slot) {
                moveTo(occupied);
            }
            int wanted = left;
            List<byte[]> keys = state.store.read(slot, reader -> reader.keys(unread, false, wanted));
            for (byte[] key : keys) {
                // The owner record and the head are read together, because a rename changes both.
                state.store.read(slot, reader -> examine(reader, key)).ifPresent(findings::add);
                unread = OWNERS.after(key);
            }
            if (keys.size() < wanted) {
                moveTo(slot + 1);
            }
            left -= keys.size();
        }
        return findings;
    }

    private void moveTo(int nextSlot) {
        slot = nextSlot;
        unread = OWNERS;
    }

    private static Optional<Finding> examine(SlotReader reader, byte[] key) {
        StoredValue owner = HiddenKeys.isHidden(key) ? reader.get(key) : null;
        if (owner == null) {
            return Optional.empty();
        }
        Bytes ownerKey = UnsafeBytes.wrap(key);
        Bytes value = UnsafeBytes.wrap(owner.value());
        try {
            return Optional.ofNullable(stateOf(reader, ownerKey, value))
                    .map(state -> new Finding(state, ownerKey, value, owner.version()));
        } catch (InvalidRequestException e) {
            LOG.debug("keeping the pages of a collection because its owner record cannot be read", e);
            return Optional.empty();
        }
    }

    private static @Nullable State stateOf(SlotReader reader, Bytes ownerKey, Bytes value) {
        long id = Owner.idOf(ownerKey);
        if (HiddenKeys.spaceOf(value) == HiddenKeys.IMPORT) {
            return State.IMPORTING;
        }
        // A head that has expired keeps its pages until the head is evicted, because a prepared transaction may still
        // extend the expiry time.
        Bytes headKey = Owner.headKey(value);
        StoredValue head = reader.get(UnsafeBytes.array(headKey));
        if (head == null || Head.idOf(headKey, UnsafeBytes.wrap(head.value())) != id) {
            return State.ORPHANED;
        }
        return Owner.hasDetachedPages(value) ? State.HAS_DETACHED_PAGES : null;
    }
}
