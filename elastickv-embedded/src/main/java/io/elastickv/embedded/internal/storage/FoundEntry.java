package io.elastickv.embedded.internal.storage;

import io.elastickv.embedded.internal.command.StoredValue;
import io.elastickv.embedded.internal.storage.engine.Bucket;
import io.elastickv.embedded.internal.storage.engine.LargeValue;
import org.jspecify.annotations.Nullable;

/**
 * An entry, and the bucket it was found in: another one in its place counts its long values anew.
 *
 * @param bucket null if the slot had none
 * @param entry see {@link Bucket#find}
 * @param logTimeMillis the log's time at which it was looked for
 */
record FoundEntry(@Nullable Bucket bucket, @Nullable Object entry, long logTimeMillis) {

    boolean isLarge() {
        return entry instanceof LargeValue;
    }

    /** The long value; null if it went meanwhile. */
    @Nullable
    StoredValue load() {
        return bucket != null && entry instanceof LargeValue large ? bucket.load(large) : null;
    }
}
