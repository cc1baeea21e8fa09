package io.elastickv.embedded;

/** Tests the data that commit d1ad5c86 wrote with the default engine. */
final class ThirdReleaseDefaultDataIT extends ThirdReleaseData {
    ThirdReleaseDefaultDataIT() {
        super("d1ad5c86.zip", TestEngine.BUILT_IN, 5);
    }
}
