package io.elastickv.embedded.internal.queue.state;

import io.elastickv.api.Bytes;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.queue.state.QueueKeys.Index;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The stored state of a message that is delayed or has been received. A message that is waiting for its first delivery
 * without a delay has no timer.
 *
 * <p>A timer's key contains the time, so the timer can be found by the message's ID only through a <em>locator</em>, an
 * entry that holds that time. Cluster version 3 writes a locator only when a consumer extends a delivery.
 *
 * @param dueMillis the time at which the message can be received, or at which the message becomes a dead letter
 * @param token a random number that identifies the current delivery, or 0 if the message is scheduled
 * @param deliveries the number of deliveries so far
 * @param sizeBound an upper bound for the message's size in bytes
 * @param located whether the timer has a locator
 * @param deduplicationKey the key that the message releases when the message is deleted, or null
 * @param reason why the message is a dead letter once the time has passed, or null
 */
public record MessageTimer(
        Index index,
        long dueMillis,
        long id,
        long token,
        int deliveries,
        int sizeBound,
        boolean located,
        @Nullable String deduplicationKey,
        @Nullable String reason) {

    private static final int LEGACY_FORMAT = 1;
    private static final int FORMAT = 2;

    /** Returns the timer of a message that has never been delivered. */
    static MessageTimer first(long dueMillis, long id, int sizeBound, @Nullable String deduplicationKey) {
        return new MessageTimer(Index.SCHEDULED, dueMillis, id, 0, 0, sizeBound, false, deduplicationKey, null);
    }

    /** Returns the timer with which this message waits for a delivery. */
    MessageTimer scheduled(long atMillis, int pastDeliveries) {
        return next(Index.SCHEDULED, atMillis, 0, pastDeliveries, null);
    }

    /** Returns another timer of this message. */
    MessageTimer next(Index newIndex, long atMillis, long newToken, int newDeliveries, @Nullable String newReason) {
        return new MessageTimer(
                newIndex, atMillis, id, newToken, newDeliveries, sizeBound, false, deduplicationKey, newReason);
    }

    public MessageTimer withLocator() {
        return new MessageTimer(index, dueMillis, id, token, deliveries, sizeBound, true, deduplicationKey, reason);
    }

    boolean isDeadLetter(long nowMillis) {
        return index == Index.LAST_DELIVERY && dueMillis <= nowMillis;
    }

    /** Returns whether cluster version 3 can read this timer. */
    boolean isLegacy() {
        return deduplicationKey == null && reason == null;
    }

    /** Decodes a timer. The first three arguments come from the timer's key. */
    static MessageTimer decode(Index index, long dueMillis, long id, Bytes value) {
        return ByteReader.decode("the timer of a message", UnsafeBytes.array(value), in -> {
            boolean legacy = in.getVersion(LEGACY_FORMAT, FORMAT) == LEGACY_FORMAT;
            return new MessageTimer(
                    index,
                    dueMillis,
                    id,
                    in.getLong(),
                    in.getVarint(Integer.MAX_VALUE),
                    in.getVarint(Integer.MAX_VALUE),
                    in.getBoolean(),
                    legacy ? null : in.getOptionalText(),
                    legacy ? null : in.getOptionalText());
        });
    }

    public Bytes encode() {
        return UnsafeBytes.wrap(ByteWriter.encode(out -> {
            out.putByte(isLegacy() ? LEGACY_FORMAT : FORMAT)
                    .putLong(token)
                    .putVarint(deliveries)
                    .putVarint(sizeBound)
                    .putBoolean(located);
            if (!isLegacy()) {
                out.putOptionalText(deduplicationKey).putOptionalText(reason);
            }
        }));
    }

    public Bytes encodeLocator() {
        return UnsafeBytes.wrap(
                ByteBuffer.allocate(Long.BYTES).putLong(dueMillis).array());
    }

    /** Returns the time of the timer to which a locator belongs. */
    static long decodeLocator(Bytes value) {
        return ByteReader.decode("the locator of a timer", UnsafeBytes.array(value), ByteReader::getLong);
    }

    public Receipt receipt() {
        return new Receipt(id, token, dueMillis, index == Index.LAST_DELIVERY, deliveries);
    }
}
