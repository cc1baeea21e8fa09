package io.elastickv.embedded.internal.transaction.state;

import io.elastickv.embedded.internal.command.field.TransactionId;
import io.elastickv.embedded.internal.storage.engine.ByteKey;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The intents of one slot. A slot normally has so few intents that a plain list is cheapest. If many transactions use
 * one hash tag, a slot can have thousands of intents, which are then indexed by transaction and by key.
 *
 * <p>Only the apply thread may add and remove intents. Any thread may read.
 */
sealed interface SlotIntents {
    SlotIntents NONE = new Few(List.of());

    Collection<HeldIntent> all();

    @Nullable
    HeldIntent find(TransactionId id);

    /** Returns all intents that lock the key or a range that contains the key, and possibly some other intents. */
    List<HeldIntent> candidatesFor(ByteKey key);

    /** Adds an intent, and returns the object that holds the slot's intents from now on. */
    SlotIntents add(HeldIntent held);

    /** Removes an intent that has been added, and returns the object that holds the slot's intents from now on. */
    SlotIntents remove(HeldIntent held);

    private static List<HeldIntent> concat(List<HeldIntent> first, List<HeldIntent> second) {
        if (first.isEmpty() || second.isEmpty()) {
            return first.isEmpty() ? second : first;
        }
        List<HeldIntent> both = new ArrayList<>(first.size() + second.size());
        both.addAll(first);
        both.addAll(second);
        return both;
    }

    private static List<HeldIntent> without(List<HeldIntent> intents, HeldIntent held) {
        List<HeldIntent> rest = new ArrayList<>(intents);
        rest.remove(held);
        return rest;
    }

    /** A short list, which is never changed. */
    record Few(List<HeldIntent> all) implements SlotIntents {
        private static final int MAX_SIZE = 16;

        @Override
        public @Nullable HeldIntent find(TransactionId id) {
            for (HeldIntent held : all) {
                if (held.intent.id().equals(id)) {
                    return held;
                }
            }
            return null;
        }

        @Override
        public List<HeldIntent> candidatesFor(ByteKey key) {
            return all;
        }

        @Override
        public SlotIntents add(HeldIntent held) {
            if (all.size() < MAX_SIZE) {
                return new Few(concat(all, List.of(held)));
            }
            Many indexed = new Many();
            all.forEach(indexed::add);
            return indexed.add(held);
        }

        @Override
        public SlotIntents remove(HeldIntent held) {
            return all.size() == 1 ? NONE : new Few(without(all, held));
        }
    }

    /** An index, which the slot keeps until its last intent is removed. The lists are replaced, never changed. */
    final class Many implements SlotIntents {
        private final Map<TransactionId, HeldIntent> byId = new ConcurrentHashMap<>();
        private final Map<ByteKey, List<HeldIntent>> byKey = new ConcurrentHashMap<>();
        private volatile List<HeldIntent> withRangeLocks = List.of();

        @Override
        public Collection<HeldIntent> all() {
            return byId.values();
        }

        @Override
        public @Nullable HeldIntent find(TransactionId id) {
            return byId.get(id);
        }

        @Override
        public List<HeldIntent> candidatesFor(ByteKey key) {
            return concat(byKey.getOrDefault(key, List.of()), withRangeLocks);
        }

        @Override
        public SlotIntents add(HeldIntent held) {
            byId.put(held.intent.id(), held);
            List<HeldIntent> added = List.of(held);
            held.lockedKeys().forEach(key -> byKey.merge(key, added, SlotIntents::concat));
            if (held.hasRangeLocks()) {
                withRangeLocks = concat(withRangeLocks, added);
            }
            return this;
        }

        @Override
        public SlotIntents remove(HeldIntent held) {
            byId.remove(held.intent.id());
            for (ByteKey key : held.lockedKeys()) {
                byKey.computeIfPresent(key, (same, holders) -> holders.size() == 1 ? null : without(holders, held));
            }
            if (held.hasRangeLocks()) {
                withRangeLocks = without(withRangeLocks, held);
            }
            return byId.isEmpty() ? NONE : this;
        }
    }
}
