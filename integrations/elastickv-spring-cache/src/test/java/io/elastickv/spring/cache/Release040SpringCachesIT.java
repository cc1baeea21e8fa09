package io.elastickv.spring.cache;

import org.junit.jupiter.api.Tag;

/** Tests the entries of Spring caches that release 0.4.0 stored. */
@Tag("extended")
final class Release040SpringCachesIT extends ReleasedSpringCachesContract {
    Release040SpringCachesIT() {
        super("2607cb1f.zip", 16);
    }
}
