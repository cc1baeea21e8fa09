package io.elastickv.embedded.internal.storage.engine;

/**
 * Signals that the storage is closed, has failed, or cannot start in this JVM.
 *
 * <p>On the apply thread, this exception is fatal for the replica. A command must have the same result on every
 * replica, so a local failure such as a lack of memory cannot be returned as the command's result.
 */
public class StorageException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    /** Creates an exception. The message should describe the problem and how to resolve it. */
    public StorageException(String message) {
        super(message);
    }

    /** Creates an exception with a cause. The message should describe the problem and how to resolve it. */
    public StorageException(String message, Throwable cause) {
        super(message, cause);
    }
}
