package io.elastickv.embedded.internal.placement.driver;

/**
 * Thrown when a request cannot be executed. The request has changed nothing. The message gives the reason and, where
 * possible, an alternative.
 */
public final class RefusedException extends Exception {

    private static final long serialVersionUID = 1;

    private final boolean temporary;

    /** Creates a permanent refusal with a human-readable message. */
    public RefusedException(String message) {
        this(message, false);
    }

    private RefusedException(String message, boolean temporary) {
        super(message);
        this.temporary = temporary;
    }

    /** Returns a temporary refusal, for example because another operation is in progress. */
    static RefusedException temporary(String message) {
        return new RefusedException(message, true);
    }

    /** Returns whether the refusal is temporary, so that the same request may soon succeed without any intervention. */
    public boolean isTemporary() {
        return temporary;
    }
}
