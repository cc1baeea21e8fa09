package io.elastickv.embedded;

/** Tests the data that release 0.2.0 wrote with the default engine. */
final class Release020DefaultDataIT extends ReleasedContentsContract {
    Release020DefaultDataIT() {
        super(ReleasedContents.OF_020, "d1ad5c86.zip", TestEngine.BUILT_IN, 5, 3);
    }
}
