package io.elastickv.embedded.internal.storage;

import io.elastickv.embedded.internal.storage.engine.ReaderGate;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The captures that are going on in a store's buckets: one of the store itself, and those of other stores, in the midst
 * of which buckets passed to this one. For the apply thread.
 */
final class ActiveCaptures {

    private final ReaderGate gate;
    private @Nullable CaptureKeeper own;
    /** Of captures of other stores, in the midst of which buckets passed to this one. */
    private final List<CaptureKeeper> inherited = new ArrayList<>(0);

    /** None yet, in buckets that {@code gate} guards. */
    ActiveCaptures(ReaderGate gate) {
        this.gate = gate;
    }

    /** Frees what nobody captures any more; a bounded piece of it at a time. */
    void poll() {
        CaptureKeeper capturing = own;
        if (capturing != null && capturing.poll(gate)) {
            own = null;
        }
        if (!inherited.isEmpty()) {
            inherited.removeIf(keeper -> keeper.poll(gate));
        }
    }

    /** Whether one of the store itself is going on. */
    boolean isCapturing() {
        CaptureKeeper present = own;
        return present != null && !present.capture().isOver();
    }

    /**
     * Makes way for another one of the store itself.
     *
     * @throws IllegalStateException if the one before is not closed
     */
    void finishLast() {
        CaptureKeeper before = own;
        if (before != null) {
            if (!before.capture().isOver()) {
                throw new IllegalStateException("another capture is still in progress");
            }
            before.finish(gate);
        }
    }

    /** One of the store itself has begun, after {@link #finishLast}. */
    void begin(CaptureKeeper keeper) {
        own = keeper;
    }

    /** Lets the store's own fail, if one is going on. */
    void fail(String why) {
        if (own != null && !own.capture().isOver()) {
            own.capture().fail(why);
        }
    }

    /** Learns that the store does not change a bucket any more, and that it is closed when nobody needs it. */
    void adopt(BucketHolder holder, FrozenBucket bucket) {
        all().forEach(keeper -> keeper.adopt(holder, bucket));
    }

    /** Buckets pass to another store, whose apply thread cares for what is captured of them from now on. */
    void handOver(Set<BucketHolder> moved, ActiveCaptures to) {
        for (CaptureKeeper keeper : all()) {
            CaptureKeeper theirs = keeper.handOver(moved);
            if (theirs != null) {
                to.inherited.add(theirs);
            }
        }
    }

    /** All buckets pass to a store that takes the place of this one. */
    void handOverAll(ActiveCaptures to) {
        to.inherited.addAll(inherited);
        to.own = own;
        inherited.clear();
        own = null;
    }

    /** The store is about to be closed. */
    void failAll() {
        fail("the replica was closed");
        inherited.forEach(keeper -> keeper.capture().fail("a replica that held part of the captured state was closed"));
    }

    /** Frees what only captures keep; nobody may be inside of the gate any more. */
    void close() {
        all().forEach(CaptureKeeper::close);
        inherited.clear();
        own = null;
    }

    private List<CaptureKeeper> all() {
        List<CaptureKeeper> all = new ArrayList<>(inherited);
        if (own != null) {
            all.add(own);
        }
        return all;
    }
}
