package io.elastickv.redis.internal.data;

/** The positions in a list or sorted set from {@code from} up to, but not including, {@code to}. */
record IndexRange(long from, long to) {

    static final IndexRange EMPTY = new IndexRange(0, 0);

    /** Returns the given range, or the empty range if {@code to} is not above {@code from}. */
    static IndexRange between(long from, long to) {
        return from < to ? new IndexRange(from, to) : EMPTY;
    }

    /**
     * Returns the existing positions between two indexes as a client writes them. Both indexes are inclusive, and a
     * negative index counts from the end.
     */
    static IndexRange of(long start, long stop, long size) {
        long first = start < 0 ? Math.max(0, size + start) : start;
        long last = stop < 0 ? size + stop : Math.min(stop, size - 1);
        return between(first, last + 1);
    }

    /** Returns up to {@code count} positions at the start or at the end of a collection. */
    static IndexRange atEnd(long count, long size, boolean last) {
        return new IndexRange(0, size).limit(0, count, last);
    }

    long length() {
        return to - from;
    }

    /** Returns the position at which an iteration over this range starts. */
    long start(boolean reverse) {
        return reverse ? to - 1 : from;
    }

    /** Returns the same positions counted from the other end of a collection. */
    IndexRange mirror(long size) {
        return between(size - to, size - from);
    }

    /**
     * Applies the option {@code LIMIT offset count}, starting at the end of this range if {@code reverse} is true. A
     * negative offset selects nothing, and a negative count selects all remaining positions.
     */
    IndexRange limit(long offset, long count, boolean reverse) {
        if (offset < 0 || offset >= length()) {
            return EMPTY;
        }
        long taken = count < 0 ? length() - offset : Math.min(count, length() - offset);
        return reverse ? between(to - offset - taken, to - offset) : between(from + offset, from + offset + taken);
    }
}
