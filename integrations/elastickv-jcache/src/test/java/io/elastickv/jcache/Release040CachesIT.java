package io.elastickv.jcache;

import org.junit.jupiter.api.Tag;

/** Tests the JCache entries that release 0.4.0 stored. */
@Tag("extended")
final class Release040CachesIT extends ReleasedCachesContract {
    Release040CachesIT() {
        super("2607cb1f.zip", 15);
    }
}
