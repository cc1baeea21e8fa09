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
 * The changes of the current command that are not in their histories yet. A command changes keys inside a batch of the
 * store, where it cannot write the entries of a history.
 */
final class PendingChanges {
    /**
     * The maximum total length of the previous values that one command keeps. A short command can remove or replace any
     * amount of data, which would not fit on the heap. Changing this constant changes how the log is applied.
     */
    private static final int MAX_PREVIOUS_BYTES = 16 << 20;

    private record Pending(History history, KeyChange change) {
        /**
         * Returns the key by which the changes of a command are sorted. A block needs its changes in the order of their
         * positions. The other histories must receive their changes in the same order as under cluster version 2.
         */
        ChangePosition order() {
            return history.usesBlocks ? change.position() : ChangePosition.NOW;
        }
    }

    private final List<Pending> changes = new ArrayList<>();

    /** The histories that have missed a change of the current command, because its previous value did not fit. */
    private final Set<History> incomplete = new LinkedHashSet<>();

    private int previousBytes;

    void add(History history, KeyChange change) {
        changes.add(new Pending(history, change));
    }

    /** Adds a change for histories that report previous values, or marks them as incomplete if it does not fit. */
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

    /** Passes on the changes of the complete histories and then the incomplete histories, and forgets both. */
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
