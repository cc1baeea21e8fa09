package io.elastickv.cli.internal.redis;

import io.elastickv.api.KeySlot;
import io.elastickv.api.Limits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.LongFunction;

/**
 * A temporary key in the target, in which a collection is assembled before the collection gets its real name. Clients
 * therefore never see half of a collection. The temporary key expires, so an interrupted copy leaves nothing behind.
 * Not thread-safe.
 */
final class Draft {

    private static final long LIFETIME_MILLIS = Duration.ofMinutes(10).toMillis();
    private static final int MAX_PIECE_BYTES = 1 << 20;
    private static final int MAX_PIECE_ELEMENTS = 500;

    /** A hash tag for each slot. Renaming a collection takes constant time only if both names are in one slot. */
    private static final int[] TAGS = new int[KeySlot.COUNT];

    static {
        for (int tag = 1, missing = TAGS.length; missing > 0; tag++) {
            int slot = KeySlot.of(Link.bytes(tag));
            if (TAGS[slot] == 0) {
                TAGS[slot] = tag;
                missing--;
            }
        }
    }

    private final Link target;
    private final byte[] key;
    private final String name;
    private final int firstCount;
    private final List<List<Object>> pending = new ArrayList<>();
    private long pendingBytes;
    private int pendingElements;
    private long totalBytes;
    private long totalElements;
    private boolean stored;
    private long maxCount = MAX_PIECE_ELEMENTS;

    /** @param estimatedBytes the approximate size of the collection, or 0 if the size is unknown */
    Draft(Link target, byte[] key, long estimatedBytes) {
        this.firstCount = estimatedBytes > MAX_PIECE_BYTES ? 1 : 16;
        this.target = target;
        this.key = key;
        this.name = "{" + TAGS[KeySlot.of(key)] + "}copy-redis:" + UUID.randomUUID();
    }

    String name() {
        return name;
    }

    /**
     * Reads the next page with a function that receives the number of elements to request. Elastickv refuses a reply
     * that is too large with the advice to ask for fewer elements, so the function may be called again.
     */
    <T> T nextPage(LongFunction<T> read) {
        while (true) {
            long count = Math.min(maxCount, nextCount());
            try {
                T result = read.apply(count);
                maxCount = Math.min(MAX_PIECE_ELEMENTS, 2 * maxCount);
                return result;
            } catch (KeyException e) {
                if (count == 1 || !String.valueOf(e.getMessage()).contains(" fewer ")) {
                    throw e;
                }
                maxCount = Math.max(1, count / 8);
            }
        }
    }

    /** Returns how many elements to read next, so that a reply usually has the size of a piece. */
    private long nextCount() {
        return totalElements == 0
                ? firstCount
                : Math.max(1, Math.min(MAX_PIECE_ELEMENTS, MAX_PIECE_BYTES / (1 + totalBytes / totalElements)));
    }

    /** Adds one element with a command that takes any number of elements, such as {@code SADD}. */
    void addElement(String command, Object... element) {
        makeRoom(List.of(element));
        if (pending.isEmpty() || !pending.get(pending.size() - 1).get(0).equals(command)) {
            pending.add(new ArrayList<>(List.of(command, name)));
        }
        pending.get(pending.size() - 1).addAll(List.of(element));
        flushIfLarge();
    }

    /** Adds a complete command. */
    void addCommand(List<Object> command) {
        makeRoom(command);
        pending.add(command);
        flushIfLarge();
    }

    /** A large element must not stay on the heap after its reader has released the memory budget. */
    private void flushIfLarge() {
        if (pendingBytes > MAX_PIECE_BYTES) {
            flush();
        }
    }

    private void makeRoom(List<Object> words) {
        long bytes = words.stream().mapToLong(word -> Link.bytes(word).length).sum();
        if (bytes > Limits.MAX_VALUE_BYTES) {
            throw new KeyException("too large: an element has more than " + Limits.MAX_VALUE_BYTES + " bytes");
        }
        if (pendingElements == MAX_PIECE_ELEMENTS || pendingBytes + bytes > MAX_PIECE_BYTES) {
            flush();
        }
        pendingBytes += bytes;
        pendingElements++;
        totalBytes += bytes;
        totalElements++;
    }

    private void flush() {
        if (pending.isEmpty()) {
            return;
        }
        pending.add(0, List.of("EXISTS", name));
        pending.add(List.of("PEXPIRE", name, LIFETIME_MILLIS));
        boolean continued = stored;
        stored = true;
        if (Link.number(target.transact(pending).get(0)) == 0 && continued) {
            throw new KeyException("the temporary key in the target expired or was deleted during the copy");
        }
        pending.clear();
        pendingBytes = 0;
        pendingElements = 0;
    }

    /** Writes the remaining elements, and returns whether the draft has any content. */
    boolean complete() {
        flush();
        return stored;
    }

    /**
     * Gives the completed draft its real name. Returns false if that key exists and must not be replaced.
     *
     * @param expiresAtMillis the key's expiry as a Unix time, or a negative number if the key does not expire
     */
    boolean publish(long expiresAtMillis, boolean replace) {
        List<Object> rename = List.of(replace ? "RENAME" : "RENAMENX", name, key);
        List<Object> expire =
                expiresAtMillis < 0 ? List.of("PERSIST", name) : List.of("PEXPIREAT", name, expiresAtMillis);
        Object renamed =
                target.transact(List.of(expire, rename, List.of("DEL", name))).get(1);
        stored = false;
        return replace || Link.number(renamed) == 1;
    }

    /** Deletes the temporary key if it exists. */
    void discard() {
        if (stored) {
            target.call("DEL", name);
        }
    }
}
