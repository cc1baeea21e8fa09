package io.elastickv.released;

import org.junit.jupiter.api.Tag;

/** Tests the regions that release 0.5.0 stored. */
@Tag("ci")
final class Release050RegionsIT extends ReleasedRegionsContract {
    Release050RegionsIT() {
        super("1845d72a.zip", 24);
    }
}
