package io.elastickv.embedded;

/** Tests the data that release 0.2.0 wrote with the default engine. */
final class Release020DefaultDataIT extends Release020Data {
    Release020DefaultDataIT() {
        super("d1ad5c86.zip", TestEngine.BUILT_IN, 5);
    }
}
