package io.elastickv.api;

/**
 * Thrown when a transaction requires a lock, permit or leadership that is no longer held. A transaction states that
 * requirement with a {@link Fence}. The transaction had no effect. Acquire the lock again before repeating the
 * transaction.
 *
 * <p>For compatibility with earlier releases, {@link #reason()} returns {@link Reason#INVALID_ARGUMENT}.
 */
public final class FenceLostException extends InvalidRequestException {

    private static final long serialVersionUID = 1L;

    /** The name of the lock, semaphore or election. */
    private final String name;

    /** The fencing token. */
    private final long token;

    /**
     * Creates an exception.
     *
     * @param fence the fence that is lost
     */
    public FenceLostException(Fence fence) {
        super(
                Reason.INVALID_ARGUMENT,
                "fencing token " + fence.token() + " of " + fence.name()
                        + " is not held any more; acquire a new grant before writing");
        this.name = fence.name();
        this.token = fence.token();
    }

    /**
     * Returns the fence that is lost.
     *
     * @return the fence
     */
    public Fence fence() {
        return new Fence(name, token);
    }
}
