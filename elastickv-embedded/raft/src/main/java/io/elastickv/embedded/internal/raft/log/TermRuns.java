package io.elastickv.embedded.internal.raft.log;

import io.elastickv.embedded.internal.raft.core.model.TermRun;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** The terms of a group's entries in run-length encoding, with one run per term. This class is not thread-safe. */
final class TermRuns {

    private long[] firsts = new long[4];
    private long[] terms = new long[4];
    private int size;

    /** Returns the term of the last run, or 0 if there are no runs. */
    long lastTerm() {
        return size == 0 ? 0 : terms[size - 1];
    }

    /**
     * Returns the term of the entry at {@code index}, or 0 if the index is before the first recorded entry. For an
     * index beyond the end of the log, returns the last recorded term.
     */
    long termAt(long index) {
        for (int i = size - 1; i >= 0; i--) {
            if (firsts[i] <= index) {
                return terms[i];
            }
        }
        return 0;
    }

    void append(long index, long term) {
        if (size > 0 && terms[size - 1] == term) {
            return;
        }
        if (size == firsts.length) {
            long[] moreFirsts = Arrays.copyOf(firsts, size * 2);
            terms = Arrays.copyOf(terms, size * 2);
            firsts = moreFirsts; // Assigned last, so that an OutOfMemoryError changes neither array.
        }
        firsts[size] = index;
        terms[size] = term;
        size++;
    }

    /** Removes the terms from {@code index} onward. */
    void truncateFrom(long index) {
        while (size > 0 && firsts[size - 1] >= index) {
            size--;
        }
    }

    /**
     * Makes {@code index} the first known index, with the given term. The terms of earlier entries are forgotten. This
     * method also works if no term was known for {@code index}.
     */
    void beginAt(long index, long term) {
        int drop = 0;
        while (drop < size && (firsts[drop] <= index || terms[drop] == term)) {
            drop++;
        }
        long[] newFirsts = new long[Math.max(4, size - drop + 2)];
        long[] newTerms = new long[newFirsts.length];
        newFirsts[0] = index;
        newTerms[0] = term;
        System.arraycopy(firsts, drop, newFirsts, 1, size - drop);
        System.arraycopy(terms, drop, newTerms, 1, size - drop);
        firsts = newFirsts;
        terms = newTerms;
        size += 1 - drop;
    }

    void clear() {
        size = 0;
    }

    List<TermRun> toList() {
        List<TermRun> runs = new ArrayList<>(size);
        for (int i = 0; i < size; i++) {
            runs.add(new TermRun(firsts[i], terms[i]));
        }
        return List.copyOf(runs);
    }

    TermRuns copy() {
        TermRuns copy = new TermRuns();
        copy.firsts = firsts.clone();
        copy.terms = terms.clone();
        copy.size = size;
        return copy;
    }
}
