package io.elastickv.cli.internal.jsonl;

import io.elastickv.api.Bytes;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * One entry of a file.
 *
 * @param key the key in the store, which includes the prefix of the entry's map
 * @param expiresAt null if the entry does not expire
 */
record Entry(Bytes key, Bytes value, @Nullable Instant expiresAt) {

    static final int MAX_MAP_NAME_LENGTH = 256;

    static boolean isMapName(String name) {
        return !name.isEmpty() && name.length() <= MAX_MAP_NAME_LENGTH;
    }

    long bytes() {
        return (long) key.length() + value.length();
    }
}
