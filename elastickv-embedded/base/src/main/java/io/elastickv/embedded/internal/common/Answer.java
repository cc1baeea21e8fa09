package io.elastickv.embedded.internal.common;

import io.elastickv.api.Bytes;

/**
 * The outcome of a request to change the cluster.
 *
 * @param text the result, if the request is done. Otherwise, the reason why it is not done, which changes as the
 *     request makes progress. The text may be empty
 * @param body additional result data, for requests that return any
 */
public record Answer(State state, String text, Bytes body) {

    /** The state of the request, which determines what the caller should do next. */
    public enum State {
        /** The requested change is complete. */
        DONE,
        /** The change is not complete yet. The caller should send the request again. */
        LATER,
        /** The request was rejected, and retrying will not help. */
        REFUSED,
        /** No leader replied. The change may have been made, or may still be made within a few seconds. */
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
