package io.elastickv.embedded.internal.heap;

import java.util.Locale;

/** The purposes for which the library holds heap, apart from stored data. The status sums the accounts by purpose. */
public enum HeapUse {
    /** Calls and commands that wait or run. A request is encoded on its way, so its bytes exist about twice. */
    REQUESTS(2),
    /** Messages that wait to be sent to other nodes. */
    NETWORK(1),
    /** Replies that are being built, or that a client has not read yet. */
    REPLIES(1),
    /** Messages that wait for the subscribers of topics and channels. */
    SUBSCRIBERS(1),
    /** Open transactions, subscriptions and other state that only a Redis client can release. */
    CLIENTS(1),
    /** The variables of running scripts. */
    SCRIPTS(1),
    /** The old versions of entries that change while a checkpoint or a backup is written. */
    SNAPSHOTS(1),
    /** Copies of stored data, such as near caches. */
    CACHES(1);

    /** The number of times that each counted byte may be on the heap. */
    final int copies;

    HeapUse(int copies) {
        this.copies = copies;
    }

    String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}
