package io.elastickv.embedded.it.store;

import io.elastickv.embedded.StorageEngine;

final class HeapStoreIT extends StoreContract {

    HeapStoreIT() {
        super(StorageEngine.HEAP);
    }
}
