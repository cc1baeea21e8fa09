package io.elastickv.embedded.internal.queue.state;

import io.elastickv.api.Bytes;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The value of a message's entry. Cluster version 3 stored nothing but the contents, so the ID tells whether the value
 * starts with a header (see {@link QueueHead#isLegacy(long)}).
 *
 * @param enqueuedMillis the leader's time at the enqueue, or 0 if the value has no header
 * @param deduplicationKey the key that the message releases when the message is deleted, or null
 * @param headers the headers of the trace in which the message was enqueued
 */
public record StoredMessage(
        Bytes contents, long enqueuedMillis, @Nullable String deduplicationKey, Map<String, String> headers) {
    private static final int FORMAT = 1;
    private static final int TRACED_FORMAT = 2;

    public static StoredMessage decode(long id, Bytes value) {
        if (QueueHead.isLegacy(id)) {
            return new StoredMessage(value, 0, null, Map.of());
        }
        return ByteReader.decode("a message of a queue", UnsafeBytes.array(value), in -> {
            int format = in.getVersion(FORMAT, TRACED_FORMAT);
            long enqueuedMillis = in.getVarint();
            String deduplicationKey = in.getOptionalText();
            Map<String, String> headers = format == FORMAT ? Map.of() : in.getPairs();
            return new StoredMessage(UnsafeBytes.wrap(in.getRest()), enqueuedMillis, deduplicationKey, headers);
        });
    }

    Bytes encode(long id) {
        if (QueueHead.isLegacy(id)) {
            return contents;
        }
        return UnsafeBytes.wrap(ByteWriter.encode(out -> {
            out.putByte(headers.isEmpty() ? FORMAT : TRACED_FORMAT)
                    .putVarint(enqueuedMillis)
                    .putOptionalText(deduplicationKey);
            if (!headers.isEmpty()) {
                out.putPairs(headers);
            }
            out.putRaw(UnsafeBytes.array(contents));
        }));
    }

    public Optional<Instant> enqueuedAt() {
        return enqueuedMillis == 0 ? Optional.empty() : Optional.of(Instant.ofEpochMilli(enqueuedMillis));
    }
}
