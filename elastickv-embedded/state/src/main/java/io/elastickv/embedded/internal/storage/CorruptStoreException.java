package io.elastickv.embedded.internal.storage;

import io.elastickv.embedded.internal.storage.engine.StorageException;

/**
 * Signals that a store on disk has read corrupt data. The checkpoints may share the corrupt file, so the storage
 * verifies them completely the next time that they are loaded.
 */
public final class CorruptStoreException extends StorageException {
    private static final long serialVersionUID = 1L;

    /** Creates an exception whose message names the file. */
    public CorruptStoreException(String message, Throwable cause) {
        super(message, cause);
    }
}
