package io.elastickv.embedded;

import org.junit.jupiter.api.Tag;

/** Tests the data that release 0.4.0 wrote with the disk storage. */
@Tag("extended")
final class Release040DiskDataIT extends ReleasedContentsContract {
    Release040DiskDataIT() {
        super(ReleasedContents.OF_040, "2607cb1f-disk.zip", TestEngine.BUILT_IN, 13, 1);
    }

    @Override
    protected StorageEngine storage() {
        return StorageEngine.DISK;
    }
}
