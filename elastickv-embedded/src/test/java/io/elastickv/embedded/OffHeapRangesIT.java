package io.elastickv.embedded;

final class OffHeapRangesIT extends RangeContract {

    OffHeapRangesIT() {
        super(StorageEngine.OFF_HEAP);
    }
}
