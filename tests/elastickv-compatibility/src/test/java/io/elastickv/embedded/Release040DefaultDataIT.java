package io.elastickv.embedded;

import org.junit.jupiter.api.Tag;

/** Tests the data that release 0.4.0 wrote with the default engine. */
@Tag("extended")
final class Release040DefaultDataIT extends ReleasedContentsContract {
    Release040DefaultDataIT() {
        super(ReleasedContents.OF_040, "2607cb1f.zip", TestEngine.BUILT_IN, 11, 3);
    }
}
