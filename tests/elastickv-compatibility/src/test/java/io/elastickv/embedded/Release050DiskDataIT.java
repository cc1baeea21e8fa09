package io.elastickv.embedded;

import org.junit.jupiter.api.Tag;

/** Tests the data that release 0.5.0 wrote with the disk storage. */
@Tag("ci")
final class Release050DiskDataIT extends ReleasedContentsContract {
    Release050DiskDataIT() {
        super(ReleasedContents.OF_050, "1845d72a-disk.zip", TestEngine.BUILT_IN, 20, 1);
    }

    @Override
    protected StorageEngine storage() {
        return StorageEngine.DISK;
    }
}
