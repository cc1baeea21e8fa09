package io.elastickv.embedded.internal.queue.state;

import io.elastickv.api.Bytes;
import io.elastickv.api.Transaction;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import java.util.Map;
import java.util.function.BiConsumer;

/**
 * The runs of even IDs that have no message, although they lie among the messages that await their first delivery. A
 * cancellation and a jump of the IDs leave such a gap. Each gap has one entry, which is deleted when the deliveries
 * reach the gap. The gaps of neighboring cancellations are joined, so that a receive skips them all in one step.
 */
record IdGaps(Store store, Transaction transaction, QueueKeys keys) {

    /** Removes an ID from the messages that await their first delivery. The caller must write the head. */
    void remove(QueueHead head, long id) {
        long end = id + 2;
        while (end <= head.lastGapId) {
            Bytes following = transaction.get(keys.gap(end)).orElse(null);
            if (following == null) {
                break;
            }
            transaction.delete(keys.gap(end));
            end += decodeLength(following);
        }
        if (id == head.firstNewId) {
            head.firstNewId = end;
            return;
        }
        long start = transaction
                .first(keys.gaps(store).before(id).reversed())
                .filter(preceding -> preceding.getKey() + decodeLength(preceding.getValue()) == id)
                .map(Map.Entry::getKey)
                .orElse(id);
        transaction.put(keys.gap(start), encodeLength(end - start));
        head.lastGapId = Math.max(head.lastGapId, start);
    }

    /**
     * Makes a head continue with a distant ID. The caller must write the head.
     *
     * @param put receives the key and the value of the gap, if messages are waiting before the gap
     */
    static void jump(QueueKeys keys, QueueHead head, long nextId, BiConsumer<Bytes, Bytes> put) {
        if (head.hasNewMessages()) {
            put.accept(keys.gap(head.nextId), encodeLength(nextId - head.nextId));
            head.lastGapId = head.nextId;
        } else {
            head.firstNewId = nextId;
        }
        head.nextId = nextId;
        head.nextDelayedId = nextId + 1;
    }

    private static Bytes encodeLength(long length) {
        return UnsafeBytes.wrap(ByteWriter.encode(out -> out.putVarint(length)));
    }

    private static long decodeLength(Bytes value) {
        return ByteReader.decode("a gap in the IDs of a queue", UnsafeBytes.array(value), ByteReader::getVarint);
    }
}
