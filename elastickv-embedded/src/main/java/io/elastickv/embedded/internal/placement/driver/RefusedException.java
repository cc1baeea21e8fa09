package io.elastickv.embedded.internal.placement.driver;

/** A request cannot be carried out; the message says why, and what to do instead. Nothing has changed. */
public final class RefusedException extends Exception {

    private static final long serialVersionUID = 1;

    private final boolean passing;

    /** With a message for people. */
    public RefusedException(String message) {
        this(message, false);
    }

    private RefusedException(String message, boolean passing) {
        super(message);
        this.passing = passing;
    }

    /** Of something that only has to wait, such as for what is under way. */
    static RefusedException forNow(String message) {
        return new RefusedException(message, true);
    }

    /** Whether the same may be possible soon, without anybody doing anything about it. */
    public boolean isPassing() {
        return passing;
    }
}
