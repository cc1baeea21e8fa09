package io.elastickv.embedded.internal.servicestate;

import io.elastickv.embedded.internal.command.ChangePosition;
import io.elastickv.embedded.internal.command.KeyChange;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * The changes that the current command has made and that are not yet recorded in the watches' histories. The changes
 * have to wait here because a command modifies keys inside a batch of the store. The entries of a history cannot be
 * written inside that batch.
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
         * Returns the sort key that orders the changes of one command. If the watch history stores changes in blocks,
         * the sort key is the change's position, because a block needs its changes ordered by position. For any other
         * history, the sort key is a constant, so that the changes keep their original order, as in cluster version 2.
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
     * Passes the current command's changes to {@code append}, and clears this object. A watch history that could not
     * record one of the command's changes gets none of them. Each such history is passed to {@code restart} instead,
     * after all calls of {@code append}.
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
