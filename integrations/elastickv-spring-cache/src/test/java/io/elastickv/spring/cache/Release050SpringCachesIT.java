package io.elastickv.spring.cache;

import org.junit.jupiter.api.Tag;

/** Tests the entries of Spring caches that release 0.5.0 stored. */
@Tag("ci")
final class Release050SpringCachesIT extends ReleasedSpringCachesContract {
    Release050SpringCachesIT() {
        super("1845d72a.zip", 23);
    }
}
