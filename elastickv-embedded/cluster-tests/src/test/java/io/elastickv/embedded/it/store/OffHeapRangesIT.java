package io.elastickv.embedded.it.store;

import io.elastickv.embedded.StorageEngine;

final class OffHeapRangesIT extends RangeContract {

    OffHeapRangesIT() {
        super(StorageEngine.OFF_HEAP);
    }
}
