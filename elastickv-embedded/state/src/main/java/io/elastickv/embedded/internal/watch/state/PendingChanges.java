package io.elastickv.embedded.internal.watch.state;

import io.elastickv.embedded.internal.command.field.ChangePosition;
import io.elastickv.embedded.internal.command.field.KeyChange;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Buffers the key changes of the current command until they can be added to the watch histories (the recent changes
 * that a shard stores for each watch). A command modifies keys inside an atomic write batch of the store. Storing a
 * change in a history needs a write batch too, and batches cannot be nested.
 */
final class PendingChanges {
    /**
     * The maximum total length of the previous values that one command keeps for watches. A limit is needed because
     * even a short command can remove or replace more data than fits on the heap. This constant affects the replicated
     * state, so changing it changes how the log is applied.
     */
    private static final int MAX_PREVIOUS_BYTES = 16 << 20;

    private record Pending(History history, KeyChange change) {
        /**
         * Returns the sort key that orders the changes of one command. The sort key depends on how the watch history
         * stores changes:
         *
         * <ul>
         *   <li>A history that packs several changes into one stored entry needs them ordered by position. The sort key
         *       is {@link KeyChange#position}.
         *   <li>A history that stores each change separately needs them in their original order, as in cluster version
         *       2. The sort key is a constant, so sorting leaves that order intact.
         * </ul>
         */
        ChangePosition order() {
            return history.usesBlocks ? change.position() : ChangePosition.NOW;
        }
    }

    private final List<Pending> changes = new ArrayList<>();

    /**
     * The watch histories that could not record a change of the current command, because the command's previous values
     * together would have exceeded {@link #MAX_PREVIOUS_BYTES}.
     */
    private final Set<History> incomplete = new LinkedHashSet<>();

    private int previousBytes;

    void add(History history, KeyChange change) {
        changes.add(new Pending(history, change));
    }

    /**
     * Adds a change, including the key's previous value, for the given watch histories. One command may collect at most
     * {@link #MAX_PREVIOUS_BYTES} of previous values. If the change would exceed that limit, the change is not added,
     * and the histories are marked as incomplete.
     */
    void addWithPrevious(List<History> histories, KeyChange change) {
        byte[] previous = change.previous();
        int length = previous == null ? 0 : previous.length;
        if (length > MAX_PREVIOUS_BYTES - previousBytes) {
            incomplete.addAll(histories);
        } else if (!histories.isEmpty()) {
            previousBytes += length;
            histories.forEach(history -> add(history, change));
        }
    }

    /** Returns whether a history has received all of its changes from the current command so far. */
    boolean isComplete(History history) {
        return incomplete.isEmpty() || !incomplete.contains(history);
    }

    /**
     * Hands over the buffered changes and empties this buffer. Each change is passed to {@code append}, together with
     * the watch history that should store the change.
     *
     * <p>A watch history must not have gaps. If one of a history's changes was dropped because of
     * {@link #MAX_PREVIOUS_BYTES}, the history's other changes are therefore skipped too. After all calls of
     * {@code append}, that history is passed to {@code restart}, which resets the watch.
     */
    void drain(BiConsumer<History, KeyChange> append, Consumer<History> restart) {
        if (changes.size() > 1) {
            changes.sort(Comparator.comparing(Pending::order));
        }
        for (Pending one : changes) {
            if (isComplete(one.history)) {
                append.accept(one.history, one.change);
            }
        }
        changes.clear();
        previousBytes = 0;
        if (!incomplete.isEmpty()) {
            incomplete.forEach(restart);
            incomplete.clear();
        }
    }
}
