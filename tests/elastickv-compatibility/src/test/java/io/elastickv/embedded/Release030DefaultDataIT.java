package io.elastickv.embedded;

import org.junit.jupiter.api.Tag;

/** Tests the data that release 0.3.0 wrote with the default engine. */
@Tag("extended")
final class Release030DefaultDataIT extends ReleasedContentsContract {
    Release030DefaultDataIT() {
        super(ReleasedContents.OF_030, "79717b2a.zip", TestEngine.BUILT_IN, 7, 3);
    }
}
