package io.elastickv.embedded.internal.storage;

import io.elastickv.embedded.internal.storage.engine.StorageException;

/** Thrown if a slot was handed to another store during a read. The reader must look up the slot's owner again. */
public final class SlotMovedException extends StorageException {

    private static final long serialVersionUID = 1L;

    /** Creates an exception for the given slot. */
    public SlotMovedException(int slot) {
        super("slot " + slot + " has moved to another shard");
    }
}
