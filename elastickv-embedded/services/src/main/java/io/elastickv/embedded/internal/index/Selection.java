package io.elastickv.embedded.internal.index;

import io.elastickv.embedded.internal.common.KeyInterval;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The conditions and the direction of a query.
 *
 * @param intervals disjoint intervals of rows in ascending order, each with all or none of the rows of any term
 */
record Selection(List<KeyInterval> intervals, boolean reverse) {

    static final int MAX_INTERVALS = 10_000;
    static final Selection ALL = new Selection(List.of(KeyInterval.ALL), false);

    Selection within(KeyInterval bounds) {
        return new Selection(
                intervals.stream()
                        .map(bounds::intersect)
                        .filter(part -> !part.isEmpty())
                        .toList(),
                reverse);
    }

    /** Narrows this selection to some terminated terms, which must be distinct and ascending. */
    Selection only(Collection<byte[]> terms) {
        List<KeyInterval> kept = new ArrayList<>(terms.size());
        for (byte[] term : terms) {
            if (contains(term)) {
                kept.add(KeyInterval.withPrefix(term));
            }
        }
        return new Selection(kept, reverse);
    }

    Selection reversed() {
        return new Selection(intervals, !reverse);
    }

    /** Returns whether only one term is selected, so that no entry can have two matching rows. */
    boolean isOneTerm() {
        if (intervals.size() != 1) {
            return false;
        }
        KeyInterval only = intervals.get(0);
        return Rows.end(only.from(), 0) > 0
                && Arrays.equals(only.to(), KeyInterval.withPrefix(only.from()).to());
    }

    /** Returns the term at which a query returns an entry, or null if the entry does not match. */
    byte @Nullable [] firstMatch(Terms terms) {
        List<byte[]> all = terms.list();
        for (int i = 0; i < all.size(); i++) {
            byte[] term = all.get(reverse ? all.size() - 1 - i : i);
            if (contains(term)) {
                return term;
            }
        }
        return null;
    }

    private boolean contains(byte[] term) {
        int found = Collections.binarySearch(
                intervals, new KeyInterval(term, null), (a, b) -> Arrays.compareUnsigned(a.from(), b.from()));
        int index = found >= 0 ? found : -found - 2;
        return index >= 0 && intervals.get(index).contains(term);
    }
}
