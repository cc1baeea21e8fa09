package io.elastickv.embedded.internal.raft.log;

import io.elastickv.embedded.internal.raft.core.model.HardState;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The state of one Raft group, as built from the group's records in the log. The following rules are checked before new
 * records are written, and again when the log is replayed at startup:
 *
 * <ul>
 *   <li>The term never decreases, and the vote never changes within a term.
 *   <li>Entries leave no gaps, replace only entries above the commit index, and have non-decreasing terms.
 *   <li>A compaction record, which states the index and term of the last compacted entry, never contradicts committed
 *       entries.
 * </ul>
 *
 * <p>If the log's oldest segment files have been freed, the replay at startup begins in the middle of the log. The
 * index up to which the group's entries were compacted is then unknown. Until the replay finds a record that states
 * this index, the group is called <em>unanchored</em>.
 *
 * <p>If the oldest log files have been freed, the replay at startup cannot tell at first whether a missing entry was
 * compacted or lost. The replay therefore accepts gaps, but only until it finds a record that says how far the group
 * was compacted. At the end, {@link #settle} checks that every missing entry was compacted.
 *
 * <p>As long as the replay at startup does not know how far a group was compacted, it takes a gap in the entries for
 * the result of compaction. For example, if entry 20 follows entry 10, the replay assumes that entries 11 to 19 were
 * compacted and their files freed. Compaction removes the oldest entries first, so the replay discards the entries up
 * to 10 as well.
 *
 * <p>This class is not thread-safe.
 */
final class GroupState {

    final TermRuns terms;
    HardState hardState;

    /** The index up to which the entries have been compacted. */
    long base;

    /** The term of the entry at {@link #base}, or 0 if the base is 0. */
    long baseTerm;

    /**
     * The index of the first entry. Normally the value is {@code base + 1}, the index after the last compacted entry.
     *
     * <p>While the log files are replayed at startup, the first index may be greater than {@code base + 1}, because
     * {@code base} (the last compacted index) may not be known yet. For example, if the oldest files have been freed,
     * the first entry that the replay finds may be entry 20. The first index is then 20, but {@code base} stays 0 until
     * the replay reaches a record of the group's compaction.
     */
    long firstIndex;

    /** The index of the last entry, or {@code firstIndex - 1} if there are no entries. */
    long lastIndex;

    long commitIndex;

    /**
     * Whether the last call to {@link #append} discarded all earlier entries. If so, the caller must discard its own
     * data about those entries too: their file positions and configurations.
     *
     * <p>Entries are discarded in this way only during the replay at startup, when freed log files leave a gap in the
     * indexes.
     */
    boolean restarted;

    private boolean unanchored;

    GroupState() {
        this(new TermRuns(), HardState.INITIAL);
        firstIndex = 1;
    }

    private GroupState(TermRuns terms, HardState hardState) {
        this.terms = terms;
        this.hardState = hardState;
    }

    GroupState copy() {
        GroupState copy = new GroupState(terms.copy(), hardState);
        copy.base = base;
        copy.baseTerm = baseTerm;
        copy.firstIndex = firstIndex;
        copy.lastIndex = lastIndex;
        copy.commitIndex = commitIndex;
        copy.unanchored = unanchored;
        return copy;
    }

    /** Records that the replay starts in the middle of the log. Must be called before the first record is applied. */
    void setUnanchored() {
        unanchored = true;
    }

    boolean hasEntries() {
        return lastIndex >= firstIndex;
    }

    /**
     * Appends an entry, replacing any entries from its index onward. Returns null on success, or otherwise the reason
     * why the entry is invalid.
     */
    @Nullable
    String append(long index, long term) {
        restarted = unanchored && index > 0 && (index < firstIndex || index > lastIndex + 1);
        if (restarted) {
            terms.clear();
            firstIndex = index;
            lastIndex = index - 1;
        }
        if (index == lastIndex + 1) {
            if (term < terms.lastTerm()) {
                return "entry " + index + " of term " + term + " follows an entry of term " + terms.lastTerm();
            }
        } else if (index > lastIndex || index < firstIndex) {
            return "entry " + index + " neither follows nor replaces the entries " + firstIndex + " to " + lastIndex;
        } else if (index <= commitIndex) {
            return "entry " + index + " would replace an entry at or below the commit index " + commitIndex;
        } else if (term < terms.termAt(index - 1)) {
            return "entry " + index + " of term " + term + " follows an entry of term " + terms.termAt(index - 1);
        } else {
            terms.truncateFrom(index);
        }
        terms.append(index, term);
        lastIndex = index;
        return null;
    }

    /**
     * Returns whether all existing entries must be discarded when the log is compacted up to the given index and term.
     * The result is true in two cases:
     *
     * <ul>
     *   <li>The index is beyond the last entry.
     *   <li>The log has an uncompacted entry at the index, and that entry has a different term.
     * </ul>
     */
    boolean baseReplacesAll(long index, long term) {
        return index > lastIndex || (index > base && terms.termAt(index) != term);
    }

    /**
     * Records that the entries up to {@code index} have been compacted. Returns null on success, or otherwise the
     * reason why the index or term is invalid.
     */
    @Nullable
    String base(long index, long term, boolean replacesAll) {
        if (index < 0 || (index > 0 && term < 1)) {
            return "compaction up to entry " + index + " of term " + term + " is invalid";
        }
        if (replacesAll && !(index == base && term == baseTerm && !hasEntries())) {
            if (index <= commitIndex) {
                return "compaction up to entry " + index + " of term " + term
                        + " contradicts the entries that are committed up to index " + commitIndex;
            }
            terms.clear();
            lastIndex = index;
            unanchored = false;
        } else if (index < base || index == 0) {
            return null;
        } else if (contradicts(index, term)) {
            return "compaction up to entry " + index + " of term " + term + " matches none of the entries " + firstIndex
                    + " to " + lastIndex;
        } else if (hasEntries() && index < firstIndex - 1) {
            // Entries are missing between the last compacted entry and the first entry read from disk. A later record
            // in the log must either supply the missing entries or mark them as compacted too.
            setBase(index, term);
            return null;
        } else if (hasEntries()) {
            unanchored = false;
        } else {
            lastIndex = index;
        }
        terms.beginAt(index, term); // Done first because it allocates and may run out of memory.
        setBase(index, term);
        firstIndex = index + 1;
        return null;
    }

    /**
     * Returns whether a compaction record conflicts with the known entries or with the previous compaction. The record
     * states that the log is compacted up to the entry with the given {@code index} and {@code term}.
     *
     * <p>A compaction that discards the whole log needs no check for conflicts. Do not call this method for such a
     * compaction.
     */
    private boolean contradicts(long index, long term) {
        if (index == base) {
            return term != baseTerm;
        }
        if (index > lastIndex) {
            return hasEntries() || !unanchored;
        }
        return index >= firstIndex && terms.termAt(index) != term;
    }

    private void setBase(long index, long term) {
        base = index;
        baseTerm = term;
        commitIndex = Math.max(commitIndex, index);
    }

    /**
     * Finishes the replay, and checks that the entries continue directly after the last compacted entry. Returns null
     * if they do, or otherwise a description of the missing entries.
     */
    @Nullable
    String settle() {
        if (base > 0 && firstIndex == base + 1) {
            terms.beginAt(base, baseTerm);
        }
        unanchored = false;
        return firstIndex == base + 1
                ? null
                : "entries " + (base + 1) + " to " + (firstIndex - 1) + " are missing before entry " + firstIndex;
    }

    /** Applies a term and vote. Returns null on success, or otherwise the reason why they are invalid. */
    @Nullable
    String hardState(HardState next) {
        String vote = hardState.votedFor();
        if (next.term() < hardState.term()) {
            return "term " + next.term() + " after term " + hardState.term();
        }
        if (next.term() == hardState.term() && vote != null && !Objects.equals(vote, next.votedFor())) {
            return "vote for " + next.votedFor() + " in term " + next.term() + " after a vote for " + vote;
        }
        hardState = next;
        return null;
    }

    /**
     * Advances the commit index that the log has recorded, which is only a hint and may lag behind the group's actual
     * commit index. The recorded index never decreases and never exceeds the index of the last entry.
     */
    void commit(long index) {
        commitIndex = Math.max(commitIndex, Math.min(index, lastIndex));
    }
}
