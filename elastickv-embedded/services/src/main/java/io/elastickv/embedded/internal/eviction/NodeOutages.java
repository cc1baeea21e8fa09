package io.elastickv.embedded.internal.eviction;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.shared.Outages;
import io.elastickv.embedded.internal.shared.StaleEntries;
import java.util.function.Predicate;

/** Implements {@link Outages} with the detector of the node's router. */
public final class NodeOutages implements Outages {
    private final Store store;

    public NodeOutages(Store store) {
        this.store = store.failingFast(true);
    }

    @Override
    public boolean stops(Bytes key, boolean write) {
        return store.outages().of(KeySlot.of(key)).stops(write);
    }

    @Override
    public void check(Bytes key, boolean write) {
        if (stops(key, write)) {
            throw store.outages().refusal(KeySlot.of(key));
        }
    }

    @Override
    public StaleEntries staleEntries(String map, String markers, Predicate<Bytes> isState) {
        return new StaleSlots(store, map, markers, isState);
    }
}
