package io.elastickv.embedded;

import io.elastickv.embedded.internal.storage.engine.StorageException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The storage of a node that was given none. The files on disk are the same with either, so it may differ from start to
 * start.
 */
final class DefaultStorage {

    private static final Logger LOG = LoggerFactory.getLogger(DefaultStorage.class);

    private DefaultStorage() {}

    /** Off heap where this JVM allows it. */
    static StorageEngine choose(String node) {
        try {
            io.elastickv.embedded.internal.storage.engine.StorageEngine.OFF_HEAP.checkStart();
            return StorageEngine.OFF_HEAP;
        } catch (StorageException e) {
            LOG.warn("node {} keeps its values on the heap. {}", node, e.getMessage());

            LOG.debug("why the off-heap storage does not start", e);
            return StorageEngine.HEAP;
        }
    }
}
