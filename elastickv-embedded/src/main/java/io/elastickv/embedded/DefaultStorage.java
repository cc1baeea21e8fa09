package io.elastickv.embedded;

import io.elastickv.embedded.internal.storage.engine.StorageException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Chooses the storage engine if none is configured. Both engines use the same files on disk, so the choice may differ
 * between starts.
 */
final class DefaultStorage {

    private static final Logger LOG = LoggerFactory.getLogger(DefaultStorage.class);

    private DefaultStorage() {}

    /** Returns the off-heap engine if it works in this JVM. Otherwise, logs a warning and returns the heap engine. */
    static StorageEngine choose(String node) {
        try {
            io.elastickv.embedded.internal.storage.engine.StorageKind.OFF_HEAP.checkStart();
            return StorageEngine.OFF_HEAP;
        } catch (StorageException e) {
            LOG.warn("node {} keeps its values on the heap. {}", node, e.getMessage());

            LOG.debug("the off-heap storage engine could not be started", e);
            return StorageEngine.HEAP;
        }
    }
}
