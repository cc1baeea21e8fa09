package io.elastickv.api;

/**
 * A position in the stream of changes that a {@link Watch} delivers. A cursor is immutable and can be used on any node.
 * The watch that resumes from a cursor must cover the same keys as the watch that produced the cursor.
 *
 * <pre>{@code
 * String saved = change.cursor().text();
 * // Later, possibly in another process:
 * prices.watch().from(WatchCursor.of(saved)).continueOnError().listen(listener);
 * }</pre>
 */
public interface WatchCursor {
    /**
     * Returns the cursor as ASCII text. To resume after an event later, store the text of the event's cursor together
     * with the result of processing that event.
     *
     * @return the text, which {@link #of} accepts
     */
    String text();

    /**
     * Returns the cursor that a text represents. The text is not validated until the cursor is passed to
     * {@link Watch#from}.
     *
     * @param text a result of {@link #text()}; leading and trailing white space is ignored
     * @return the cursor
     */
    static WatchCursor of(String text) {
        String stripped = text.strip();
        return () -> stripped;
    }
}
