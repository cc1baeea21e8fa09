package io.elastickv.api;

/**
 * A position in a scan over all keys. A scan begins at {@link #START} and is complete when a page's next cursor is
 * {@code START} again.
 *
 * <pre>{@code
 * ScanCursor cursor = ScanCursor.START;
 * do {
 *     ScanPage page = node.store().scan(cursor, 1_000);
 *     page.keys().forEach(key -> System.out.println(key.toUtf8()));
 *     cursor = page.next();
 * } while (!cursor.isStart());
 * }</pre>
 *
 * <p>If a key exists from the start of a scan to its end, the scan returns that key at least once. A key that is
 * created or deleted during the scan may or may not be returned.
 *
 * <p>A cursor is a plain number that is valid on every node. You can store a cursor, send it to another process, and
 * resume the scan there.
 *
 * @param value the position, which is 0 at the beginning and never negative
 */
public record ScanCursor(long value) {

    /** The cursor that begins a scan. As the next cursor of a page, this value marks the end of the scan. */
    public static final ScanCursor START = new ScanCursor(0);

    /**
     * Creates a cursor from its numeric value.
     *
     * @param value the position, which is 0 at the beginning and never negative
     * @throws IllegalArgumentException if {@code value} is negative
     */
    public ScanCursor {
        if (value < 0) {
            throw new IllegalArgumentException("scan cursor = " + value + ": must not be negative");
        }
    }

    /**
     * Returns whether this cursor equals {@link #START}.
     *
     * @return {@code true} if this cursor marks the beginning or the end of a scan
     */
    public boolean isStart() {
        return value == 0;
    }
}
