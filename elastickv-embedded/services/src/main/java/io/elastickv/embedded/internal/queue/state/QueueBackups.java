package io.elastickv.embedded.internal.queue.state;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.queue.state.QueueKeys.Index;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;

/** Tells an import how to restore the entries of queues. Each key must belong to the queues' hidden space. */
public final class QueueBackups {

    private QueueBackups() {}

    /** Returns the name of the queue to which a key belongs. */
    public static String nameOf(Bytes key) {
        return QueueKeys.of(key).name;
    }

    /** Returns whether a key holds the counters of a queue. */
    public static boolean isHead(Bytes key) {
        return QueueKeys.of(key).head.equals(key);
    }

    /** Returns whether a key holds the timer of a message. */
    public static boolean isTimer(Bytes key) {
        return QueueKeys.of(key).isTimer(key);
    }

    /** Returns whether an entry shows that only cluster version 4 can read its queue. */
    public static boolean needsExtendedQueues(Bytes key, Bytes value) {
        return isHead(key)
                ? !QueueHead.decode(value).isLegacy()
                : isTimer(key)
                        && !MessageTimer.decode(Index.SCHEDULED, 0, 0, value).isLegacy();
    }

    /** Returns the value to restore. A message loses its trace if some nodes could not read the trace's headers. */
    public static Bytes readableValue(Store store, Bytes key, Bytes value) {
        if (store.isActive(ClusterFeature.TRACED_MESSAGES) || !QueueKeys.of(key).isMessage(key)) {
            return value;
        }
        long id = QueueKeys.of(key).idOf(key);
        StoredMessage message = StoredMessage.decode(id, value);
        return new StoredMessage(message.contents(), message.enqueuedMillis(), message.deduplicationKey(), Map.of())
                .encode(id);
    }

    /** Atomically deletes all entries of a queue except its directory entry, and returns their number. */
    public static CompletableFuture<Long> deleteEntries(Store store, String name) {
        return new QueueKeys(name).everything(store).async().delete();
    }

    /**
     * Returns the head to restore instead of the head in a backup. The original queue has continued to issue IDs after
     * the backup, so the new head continues with distant IDs.
     *
     * @param put receives an entry that must be written before the head, if there is one
     */
    public static Bytes withNewIds(Store store, Bytes key, Bytes value, BiConsumer<Bytes, Bytes> put) {
        QueueHead head = QueueHead.decode(value);
        boolean legacy = head.isLegacy() && !store.isActive(ClusterFeature.EXTENDED_QUEUES);
        long nextId = head.distantId(store.scheduler().randomId(), legacy);
        if (legacy && head.hasNewMessages()) {
            // Cluster version 3 has no gaps, so the even IDs must continue behind the waiting messages.
            head.nextDelayedId = nextId + 1;
        } else {
            IdGaps.jump(QueueKeys.of(key), head, nextId, put);
        }
        return head.encode();
    }
}
