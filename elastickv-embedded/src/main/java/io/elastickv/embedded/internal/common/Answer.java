package io.elastickv.embedded.internal.common;

import io.elastickv.api.Bytes;

/**
 * What a request to change the cluster came to.
 *
 * @param text the result if it is done, otherwise the reason; it changes while there is progress. May be empty
 * @param body more of the result, where the request has any
 */
public record Answer(State state, String text, Bytes body) {

    /** What the asker is to make of it. */
    public enum State {
        /** It is so. */
        DONE,
        /** Not yet; ask again. */
        LATER,
        /** It cannot be; asking again does not help. */
        REFUSED,
        /** No leader has answered: it may have been done, or be done within seconds. */
        NO_LEADER
    }

    public static final Answer DONE = done("");

    public Answer(State state, String text) {
        this(state, text, Bytes.empty());
    }

    public static Answer done(String text) {
        return new Answer(State.DONE, text);
    }

    public static Answer later(String text) {
        return new Answer(State.LATER, text);
    }

    public static Answer refused(String text) {
        return new Answer(State.REFUSED, text);
    }

    public static Answer noLeader(String text) {
        return new Answer(State.NO_LEADER, text);
    }

    public boolean isDone() {
        return state == State.DONE;
    }
}
