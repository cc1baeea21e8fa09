package io.elastickv.embedded.internal.shared;

import io.elastickv.api.ElastickvNode;
import io.elastickv.api.ScanCursor;
import io.elastickv.api.ScanPage;
import io.elastickv.api.SlotRange;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Counts and lists the keys of some slots. The methods work like those of the same names in {@link NodeInternals}. Slot
 * ranges must be in ascending order and must not overlap. Implementations are thread-safe, and no method blocks.
 */
public interface SlotScans {

    /** Returns the operations of a node, or an empty optional if Elastickv did not create the node. */
    static Optional<SlotScans> find(ElastickvNode node) {
        return NodeInternals.find(node).filter(SlotScans.class::isInstance).map(SlotScans.class::cast);
    }

    /** Returns the number of keys that a space has in the given slots. */
    CompletableFuture<Long> size(byte space, List<SlotRange> slots);

    /** Returns the next keys that a space has in the given slots. A page can be empty although more pages follow. */
    CompletableFuture<ScanPage> scan(byte space, List<SlotRange> slots, ScanCursor cursor, int limit);
}
