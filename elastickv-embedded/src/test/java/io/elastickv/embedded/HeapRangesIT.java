package io.elastickv.embedded;

final class HeapRangesIT extends RangeContract {

    HeapRangesIT() {
        super(StorageEngine.HEAP);
    }
}
