package io.elastickv.api;

/**
 * A position in the changes of a {@link Watch}. A cursor is immutable and can be used on any node, but only with a
 * watch on the same keys.
 *
 * <pre>{@code
 * String saved = change.cursor().text();
 * // Later, possibly in another process:
 * prices.watch().from(WatchCursor.of(saved)).continueOnError().listen(listener);
 * }</pre>
 */
public interface WatchCursor {
    /**
     * Returns the cursor as ASCII text. Store the text together with the result of processing the event.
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
