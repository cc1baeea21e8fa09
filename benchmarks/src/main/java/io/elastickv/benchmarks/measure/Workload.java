package io.elastickv.benchmarks.measure;

import io.elastickv.api.Bytes;
import io.elastickv.api.DistributedQueue;
import io.elastickv.api.UnsafeBytes;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HexFormat;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/** Derives keys and values from an index, so that a benchmark can verify a value without storing a copy of it. */
public final class Workload {

    /** The size of a key in bytes. */
    public static final int KEY_BYTES = 16;

    /** The prefix of every {@linkplain #partitionKey partition key}, which is a hash tag. */
    public static final Bytes PARTITION = Bytes.utf8("{p}");

    private Workload() {}

    /**
     * Returns the key for {@code index}. The key has {@link #KEY_BYTES} hexadecimal digits and differs for each index.
     */
    public static Bytes key(long index) {
        return Bytes.utf8(HexFormat.of().toHexDigits(mix(index)));
    }

    /**
     * Returns a key of {@link #KEY_BYTES} bytes in the partition {@link #PARTITION}. The key differs for each index
     * that fits into an {@code int}.
     */
    public static Bytes partitionKey(long index) {
        HexFormat hex = HexFormat.of();
        // Multiplication by an odd number is a permutation, so the first eight digits are unique.
        return Bytes.utf8(
                PARTITION.toUtf8() + hex.toHexDigits((int) index * 0x9e3779b9) + hex.toHexDigits(mix(index), 5));
    }

    /** Returns the keys for the indices from 0 to {@code count - 1}. */
    public static Bytes[] keys(int count) {
        return IntStream.range(0, count).mapToObj(Workload::key).toArray(Bytes[]::new);
    }

    /** Returns the pseudorandom key that operation {@code index} uses. */
    public static Bytes pick(Bytes[] keys, long index) {
        return keys[Math.floorMod(mix(index), keys.length)];
    }

    /** Returns the value for {@code index}. */
    public static Bytes value(long index, int size) {
        ByteBuffer bytes = ByteBuffer.allocate((size + Long.BYTES - 1) / Long.BYTES * Long.BYTES);
        for (long word = mix(~index); bytes.hasRemaining(); word = mix(word)) {
            bytes.putLong(word);
        }
        return size == bytes.capacity() ? UnsafeBytes.wrap(bytes.array()) : Bytes.copyOf(bytes.array(), 0, size);
    }

    /**
     * Scrambles a number with the finalizer of SplitMix64, which is a permutation of all longs (Steele, Lea and Flood:
     * Fast Splittable PRNGs, 2014).
     */
    public static long mix(long z) {
        long x = z + 0x9e3779b97f4a7c15L;
        x = (x ^ (x >>> 30)) * 0xbf58476d1ce4e5b9L;
        x = (x ^ (x >>> 27)) * 0x94d049bb133111ebL;
        return x ^ (x >>> 31);
    }

    /** Enqueues a message, and then receives and acknowledges any message. */
    public static CompletableFuture<?> moveMessage(DistributedQueue<Bytes> queue, Bytes value) {
        return queue.enqueueAsync(value)
                .thenCompose(id -> queue.receiveAsync(Duration.ofSeconds(30)))
                .thenCompose(message -> message.orElseThrow().acknowledgeAsync())
                .thenAccept(valid -> {
                    if (!valid) {
                        throw new IllegalStateException("a delivery was stale");
                    }
                });
    }
}
