package io.elastickv.embedded.it.store;

import io.elastickv.embedded.StorageEngine;

final class OffHeapStoreIT extends StoreContract {

    OffHeapStoreIT() {
        super(StorageEngine.OFF_HEAP);
    }
}
