package io.elastickv.jcache;

import org.junit.jupiter.api.Tag;

/** Tests the JCache entries that release 0.5.0 stored. */
@Tag("ci")
final class Release050CachesIT extends ReleasedCachesContract {
    Release050CachesIT() {
        super("1845d72a.zip", 22);
    }
}
