package io.elastickv.api;

/** A place in the changes of one {@link Watch}; good on any node. Immutable. */
public interface WatchCursor {
    /** As ASCII, to be stored beside what was made of the changes. */
    String text();

    /** The cursor of a {@link #text}; it is checked where it is used. */
    static WatchCursor of(String text) {
        String stripped = text.strip();
        return () -> stripped;
    }
}
