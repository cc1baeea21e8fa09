package io.elastickv.embedded;

import org.junit.jupiter.api.Tag;

/** Tests the data that release 0.3.0 wrote with the disk storage. */
@Tag("extended")
final class Release030DiskDataIT extends ReleasedContentsContract {
    Release030DiskDataIT() {
        super(ReleasedContents.OF_030, "79717b2a-disk.zip", TestEngine.BUILT_IN, 9, 1);
    }

    @Override
    protected StorageEngine storage() {
        return StorageEngine.DISK;
    }
}
