package io.elastickv.embedded.internal.queue.state;

import io.elastickv.api.Expiry;
import io.elastickv.api.Transaction;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import java.time.Duration;
import java.util.Optional;

/**
 * Reads and writes, in a transaction, the entries that say which message holds a deduplication key. The entry of a key
 * that is held for a fixed time expires. Any other entry is deleted together with its message.
 */
record Deduplication(Transaction transaction, QueueKeys keys) {
    private static final int FORMAT = 1;

    /** @param forFixedTime whether the key is held regardless of what happens to the message */
    record Holder(long id, boolean forFixedTime) {}

    Optional<Holder> holder(String key) {
        return transaction
                .get(keys.deduplication(key))
                .map(value -> ByteReader.decode(
                        "a deduplication entry",
                        UnsafeBytes.array(value),
                        in -> new Holder(in.expectVersion(FORMAT).getLong(), in.getBoolean())));
    }

    /** @param windowMillis the time for which the key is held, or 0 if the message will release the key */
    void hold(String key, long id, long windowMillis) {
        transaction.put(
                keys.deduplication(key),
                UnsafeBytes.wrap(
                        ByteWriter.encode(out -> out.putByte(FORMAT).putLong(id).putBoolean(windowMillis > 0))),
                windowMillis > 0 ? Expiry.after(Duration.ofMillis(windowMillis)) : Expiry.never());
    }

    /** Releases a key, unless a later message has taken over the key while the given message was a dead letter. */
    void release(String key, long id) {
        if (holder(key).filter(holder -> holder.id == id).isPresent()) {
            transaction.delete(keys.deduplication(key));
        }
    }
}
