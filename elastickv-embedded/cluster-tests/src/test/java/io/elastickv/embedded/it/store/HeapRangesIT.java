package io.elastickv.embedded.it.store;

import io.elastickv.embedded.StorageEngine;

final class HeapRangesIT extends RangeContract {

    HeapRangesIT() {
        super(StorageEngine.HEAP);
    }
}
