package io.elastickv.embedded.internal.queue.state;

import io.elastickv.api.Bytes;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.embedded.internal.codec.ByteReader;
import io.elastickv.embedded.internal.codec.ByteWriter;

/**
 * The counters of a queue, which are stored in the queue's head entry. Messages without a delay get ascending even IDs,
 * and delayed messages get odd IDs. The undelayed messages that await their first delivery are therefore the even IDs
 * from {@link #firstNewId} up to, but not including, {@link #nextId}, except for the {@link IdGaps}. Not thread-safe.
 *
 * <p>IDs below 2<sup>62</sup> are <em>legacy</em> IDs, whose messages have the format of cluster version 3. A head that
 * still issues legacy IDs has that format too, and the queue then has no gaps and no deduplication keys.
 */
public final class QueueHead {
    private static final int LEGACY_FORMAT = 1;
    private static final int FORMAT = 2;
    private static final long END_OF_LEGACY_IDS = 1L << 62;
    private static final long UNKNOWN_SIZE = Long.MAX_VALUE;

    /** The first even ID that has not been delivered. This ID is never part of a gap. */
    long firstNewId;

    long nextId;
    long nextDelayedId;

    /** No even ID above this one belongs to a large message. */
    long lastLargeId;

    /** The number of due timers that have been delivered in a row while new messages were waiting. */
    int overtakings;

    /**
     * No message can be received through a timer before this time, so an earlier receive need not read the timers. The
     * earliest timer may be much later than this time.
     */
    long nothingDueBeforeMillis;

    /** No even ID above this one belongs to a message that must release a deduplication key. */
    long lastKeyedId;

    /** No gap starts above this ID. */
    long lastGapId;

    /** An upper bound for the number of messages. Deleting a message does not lower the bound. */
    long sizeBound;

    private QueueHead() {}

    /**
     * Creates the head of an empty queue. The IDs start at a random number, so that a queue does not reuse the IDs that
     * it had before it was cleared.
     */
    static QueueHead create(long random, boolean legacy) {
        QueueHead head = new QueueHead();
        head.firstNewId = legacy ? (random >>> 3) * 2 : randomStart(random);
        head.nextId = head.firstNewId;
        head.nextDelayedId = head.firstNewId + 1;
        return head;
    }

    private static long randomStart(long random) {
        return END_OF_LEGACY_IDS + (random >>> 4) * 2;
    }

    public static boolean isLegacy(long id) {
        return id < END_OF_LEGACY_IDS;
    }

    boolean isLegacy() {
        return isLegacy(nextId);
    }

    /**
     * Returns a random even ID far above the IDs that this head has issued. Another copy of this head, such as the
     * original of a backup, will not reach that ID, and will choose a different one. The distance is a small fraction
     * of the remaining IDs, so that any number of jumps cannot overflow.
     *
     * @param legacy whether the result must be a legacy ID, which requires a legacy head
     */
    long distantId(long random, boolean legacy) {
        if (isLegacy() && !legacy) {
            return randomStart(random);
        }
        long used = Math.max(nextId, nextDelayedId + 1);
        long step = Math.max(1, ((legacy ? END_OF_LEGACY_IDS : Long.MAX_VALUE) - used) / 4_096);
        return used + 2 * (step + Math.floorMod(random, 7 * step));
    }

    /** Issues the next ID. */
    long takeId(boolean delayed) {
        sizeBound += sizeBound == UNKNOWN_SIZE ? 0 : 1;
        long id = delayed ? nextDelayedId : nextId;
        if (delayed) {
            nextDelayedId += 2;
        } else {
            nextId += 2;
        }
        return id;
    }

    public static QueueHead decode(Bytes value) {
        return ByteReader.decode("the head of a queue", UnsafeBytes.array(value), in -> {
            QueueHead head = new QueueHead();
            int format = in.getVersion(LEGACY_FORMAT, FORMAT);
            head.firstNewId = in.getLong();
            head.nextId = in.getLong();
            head.nextDelayedId = in.getLong();
            head.lastLargeId = in.getLong();
            head.overtakings = in.getVarint(Integer.MAX_VALUE);
            head.nothingDueBeforeMillis = in.getVarint();
            head.sizeBound = UNKNOWN_SIZE;
            if (format == FORMAT) {
                head.lastKeyedId = in.getLong();
                head.lastGapId = in.getLong();
                head.sizeBound = in.getLong();
            }
            return head;
        });
    }

    Bytes encode() {
        return UnsafeBytes.wrap(ByteWriter.encode(out -> {
            out.putByte(isLegacy() ? LEGACY_FORMAT : FORMAT)
                    .putLong(firstNewId)
                    .putLong(nextId)
                    .putLong(nextDelayedId)
                    .putLong(lastLargeId)
                    .putVarint(overtakings)
                    .putVarint(nothingDueBeforeMillis);
            if (!isLegacy()) {
                out.putLong(lastKeyedId).putLong(lastGapId).putLong(sizeBound);
            }
        }));
    }

    boolean hasNewMessages() {
        return firstNewId < nextId;
    }

    /** Returns whether a message with this ID, if the message exists, has no timer and awaits its first delivery. */
    public boolean isNew(long id) {
        return id % 2 == 0 && firstNewId <= id && id < nextId;
    }
}
