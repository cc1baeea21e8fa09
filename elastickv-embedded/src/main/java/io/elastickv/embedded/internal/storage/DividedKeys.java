package io.elastickv.embedded.internal.storage;

import io.elastickv.embedded.internal.storage.engine.Bucket.KeyCursor;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Finds the keys of a bucket that was divided, for both parts at once. Going through a piece of the storage takes
 * milliseconds, and the writers of the parts serve callers; as nothing changes the bucket any more, another thread can
 * do it. Thread-safe.
 */
final class DividedKeys {

    private final FrozenBucket frozen;
    private final DividedBucket left;
    private final DividedBucket right;
    private final AtomicBoolean begun = new AtomicBoolean();

    DividedKeys(FrozenBucket frozen, DividedBucket left, DividedBucket right) {
        this.frozen = frozen;
        this.left = left;
        this.right = right;
    }

    /** Tells both parts which entries they have to move, unless that was done or nobody needs it any more. */
    void find() {
        if (!begun.compareAndSet(false, true) || !frozen.retainUnlessClosed()) {
            return;
        }
        try {
            KeyCursor cursor = frozen.bucket().newKeyCursor();
            boolean more = true;
            while (more) {
                List<byte[]> ofLeft = new ArrayList<>();
                List<byte[]> ofRight = new ArrayList<>();
                more = cursor.next(key -> {
                    if (left.owns(key)) {
                        ofLeft.add(key);
                    } else if (right.owns(key)) {
                        ofRight.add(key);
                    }
                });
                left.found(ofLeft, !more);
                right.found(ofRight, !more);
            }
        } finally {
            frozen.release();
        }
    }
}
