package io.elastickv.embedded;

import org.junit.jupiter.api.Tag;

/** Tests the data that release 0.5.0 wrote with the default engine. */
@Tag("ci")
final class Release050DefaultDataIT extends ReleasedContentsContract {
    Release050DefaultDataIT() {
        super(ReleasedContents.OF_050, "1845d72a.zip", TestEngine.BUILT_IN, 18, 3);
    }
}
