package io.elastickv.embedded.internal.queue.state;

import io.elastickv.api.Bytes;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The value of a message's entry. Cluster version 3 stored nothing but the contents, so the ID tells whether the value
 * starts with a header (see {@link QueueHead#isLegacy(long)}).
 *
 * @param enqueuedMillis the leader's time at the enqueue, or 0 if the value has no header
 * @param deduplicationKey the key that the message releases when the message is deleted, or null
 */
public record StoredMessage(
        Bytes contents, long enqueuedMillis, @Nullable String deduplicationKey) {
    private static final int FORMAT = 1;

    public static StoredMessage decode(long id, Bytes value) {
        if (QueueHead.isLegacy(id)) {
            return new StoredMessage(value, 0, null);
        }
        return ByteReader.decode("a message of a queue", UnsafeBytes.array(value), in -> {
            long enqueuedMillis = in.expectVersion(FORMAT).getVarint();
            String deduplicationKey = in.getOptionalText();
            return new StoredMessage(UnsafeBytes.wrap(in.getRest()), enqueuedMillis, deduplicationKey);
        });
    }

    Bytes encode(long id) {
        return QueueHead.isLegacy(id)
                ? contents
                : UnsafeBytes.wrap(ByteWriter.encode(out -> out.putByte(FORMAT)
                        .putVarint(enqueuedMillis)
                        .putOptionalText(deduplicationKey)
                        .putRaw(UnsafeBytes.array(contents))));
    }

    public Optional<Instant> enqueuedAt() {
        return enqueuedMillis == 0 ? Optional.empty() : Optional.of(Instant.ofEpochMilli(enqueuedMillis));
    }
}
