package io.elastickv.embedded.internal.heap;

import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Divides the heap among the application, the stored data and the {@linkplain HeapAccount accounts} of all nodes in the
 * JVM (ADR 0105). Thread-safe.
 *
 * <p>The application comes first, and takes what it wants. The data may grow until only a reserve is left. The accounts
 * share the rest: each account may take two thirds of the room that the other accounts leave. A single load therefore
 * gets most of the room, any combination of loads fits, and a new load always finds some room.
 *
 * <p>Until a node {@linkplain #update measures} the heap, each account has its own maximum. The simulation relies on
 * that.
 */
public final class HeapBudget {
    /** The maximum size of this JVM's heap. Use it to size tables and single requests, but not to limit a total. */
    public static final long HEAP_BYTES = Runtime.getRuntime().maxMemory();

    /** The system property that hides the application from the budget, so that the data has its whole maximum. */
    public static final String IGNORE_APPLICATION = "elastickv.heap.ignoreApplication";

    public static final HeapBudget JVM = new HeapBudget(HEAP_BYTES, HeapBudget::collectorOfJvm, System::nanoTime);

    /** The interval at which a busy node should call {@link #update}. */
    public static final long UPDATE_MILLIS = 100;

    private static final long MIB = 1 << 20;
    private static final long UNMEASURED = Long.MAX_VALUE / 4;

    /** The share of its limit from which the data is about to displace caches, which give way at 70 %. */
    private static final double TIGHT = 0.6;

    /** A healthy collector keeps the heap below this share. Each needless collection adds a step, twice at most. */
    private static final double ALARM = 0.8;

    private static final double ALARM_STEP = 0.05;

    /** A clearing of a large heap takes longer, so writes continue after this time unless the data nears its limit. */
    private static final long MAX_DELAY_NANOS = 1_000_000_000;

    private static final int DELAYED_BYTES = 2 << 10;

    /** A value that is being written exists this often, in addition to its stored copy. */
    private static final int COPIES_OF_VALUE = 3;

    /** Keeps an account's count, so that the count can be subtracted once the owner has become garbage. */
    private static final class Entry extends WeakReference<HeapAccount> {
        final HeapUse use;
        final AtomicLong held;

        Entry(HeapAccount account, ReferenceQueue<HeapAccount> queue) {
            super(account, queue);
            this.use = account.use;
            this.held = account.held;
        }
    }

    private final long heapBytes;
    private final Supplier<Collector> collector;
    private final LongSupplier nanos;

    /** The limit of an account on an exhausted heap, which lets the node continue slowly. */
    final long leastShareBytes;

    private final Set<Entry> accounts = ConcurrentHashMap.newKeySet();
    private final ReferenceQueue<HeapAccount> abandoned = new ReferenceQueue<>();
    private final AtomicLong claimedBytes = new AtomicLong();
    private final AtomicLong largestValueBytes = new AtomicLong();

    /** The heap that the accounts share. */
    private volatile long roomBytes = UNMEASURED;

    /** The same heap if the application has grown since it was measured. A burst is faster than a collection. */
    private volatile long burstRoomBytes = UNMEASURED;

    /** The heap that nothing may fill, because the collector needs it to work. */
    private volatile long headroomBytes;

    private volatile long applicationBytes;
    private volatile long dataBytes;
    private volatile long expectedBytes;
    private volatile boolean delaying;
    private volatile boolean nearLimit;
    private volatile long delayEndNanos;
    private volatile long dataLimitBytes = UNMEASURED;

    /** The least total of data, caches and clients since the latest requested collection. Guarded by this. */
    private long lastingAtCollectionBytes;

    /** Created at the first use, because loading the management beans takes time. Guarded by this. */
    private @Nullable ApplicationHeap application;

    HeapBudget(long heapBytes, Supplier<Collector> collector, LongSupplier nanos) {
        this.heapBytes = heapBytes;
        this.collector = collector;
        this.nanos = nanos;
        this.headroomBytes = heapBytes / 20;
        this.leastShareBytes = Math.max(MIB / 2, heapBytes / 256);
    }

    private static Collector collectorOfJvm() {
        return Boolean.getBoolean(IGNORE_APPLICATION) ? Collector.UNOBSERVED : new JvmCollector();
    }

    /** Returns the part of a heap that is left after 64 MiB for a node and a minimal application. */
    public static long usableBytes(long heapBytes) {
        return Math.max(16 * MIB, heapBytes - 64 * MIB);
    }

    /** Returns the most data that a heap of the given size takes, however little the application uses. */
    public static long maxDataBytes(long heapBytes) {
        return usableBytes(heapBytes) / 10 * 7;
    }

    HeapAccount open(HeapUse use, long maxBytes) {
        forgetAbandoned();
        HeapAccount account = new HeapAccount(this, use, maxBytes);
        accounts.add(new Entry(account, abandoned));
        return account;
    }

    private void forgetAbandoned() {
        for (Reference<?> next = abandoned.poll(); next instanceof Entry entry; next = abandoned.poll()) {
            accounts.remove(entry);
            changeClaims(-HeapAccount.claim(entry.use, entry.held.get()));
        }
    }

    void changeClaims(long bytes) {
        claimedBytes.addAndGet(bytes);
    }

    long shareOf(HeapUse use, long ownClaimBytes) {
        // Garbage must neither evict entries nor refuse writes or transactions.
        long room =
                use == HeapUse.CACHES || use == HeapUse.REQUESTS || use == HeapUse.CLIENTS ? roomBytes : burstRoomBytes;
        return Math.max(leastShareBytes, (room - claimedBytes.get() + ownClaimBytes) / 3 * 2 / use.copies);
    }

    long utmostOf(HeapUse use, long ownClaimBytes) {
        return Math.max(leastShareBytes, (roomBytes - claimedBytes.get() + ownClaimBytes) / use.copies);
    }

    /** Keeps room for writing further values of the given length, once such a value has been stored on the heap. */
    public void expectValuesOf(int length) {
        if (length > largestValueBytes.get()) {
            largestValueBytes.accumulateAndGet(length, Math::max);
        }
    }

    /** Returns the amount of data on the heap from which the nodes must refuse growing writes. */
    public long dataLimitBytes() {
        return Math.min(maxDataBytes(heapBytes), dataLimitBytes);
    }

    /**
     * Returns whether a write should wait until the soft references are cleared, because the data could otherwise reach
     * a limit that those references have lowered. Small writes, such as deletes and renewals of locks, never wait.
     *
     * @param remainingNanos the time until the write's deadline
     */
    public boolean delays(int writeBytes, long remainingNanos) {
        return delaying
                && writeBytes >= DELAYED_BYTES
                && remainingNanos > MAX_DELAY_NANOS
                && (nearLimit || nanos.getAsLong() - delayEndNanos < 0);
    }

    /** Returns the amount of data on the heap from which the JVM is in danger. */
    public long utmostDataBytes() {
        return heapBytes - heapBytes / 20 - applicationBytes;
    }

    /** Returns the live heap that belongs to neither the data nor an account. */
    public long applicationBytes() {
        return applicationBytes;
    }

    private long dataLimitBeside(long otherBytes) {
        long reserve = Math.max(
                Math.max(heapBytes / 10, Math.min(40 * MIB, heapBytes / 5)),
                headroomBytes + Math.max(heapBytes / 20, COPIES_OF_VALUE * largestValueBytes.get()));
        long free = Math.max(MIB, heapBytes - otherBytes);
        // A store that is small beside a large application keeps working, because stopping it would not help.
        return Math.max(free - reserve, Math.max(MIB, free - headroomBytes + heapBytes / 20) / 4);
    }

    /**
     * Adjusts the limits to the latest collections, and lets the accounts that exceed their limits free memory.
     *
     * @param storedBytes the heap of the data of all nodes
     * @param expectedBytes the heap that the data will take in addition, even if all further writes are refused
     */
    public void update(long storedBytes, long expectedBytes) {
        forgetAbandoned();
        this.expectedBytes = expectedBytes;
        if (measure(storedBytes)) {
            for (Entry entry : accounts) {
                HeapAccount account = entry.get();
                if (account != null) {
                    account.releaseExcess();
                }
            }
        }
    }

    /** Returns whether an account may exceed its limit. */
    private synchronized boolean measure(long storedBytes) {
        ApplicationHeap other = application();
        if (other.soft.isClearing()) {
            nearLimit = storedBytes > dataLimitBytes - other.marginBytes;
            return false;
        }
        long heldBytes = 0;
        long keptBytes = 0;
        long cachedBytes = 0;
        for (Entry entry : accounts) {
            long held = entry.held.get();
            heldBytes += held;
            keptBytes += entry.use == HeapUse.CLIENTS ? held : 0;
            cachedBytes += entry.use == HeapUse.CACHES ? held : 0;
        }
        other.update(storedBytes + heldBytes);
        long strongBytes = other.soft.strongPartOf(other.bytes, storedBytes);
        // The other accounts give way to the data.
        long limit = dataLimitBeside(strongBytes + keptBytes);
        if (isAboutToRefuse(storedBytes, limit) && other.soft.clearIfGrown(other.bytes, strongBytes)) {
            // A limit that has just fallen applies only after the clearing.
            dataLimitBytes = Math.max(limit, Math.min(dataLimitBytes, storedBytes + heapBytes / 16));
            dataBytes = storedBytes;
            delayEndNanos = nanos.getAsLong() + MAX_DELAY_NANOS;
            delaying = true;
            return false;
        }
        delaying = false;
        dataBytes = storedBytes;
        applicationBytes = strongBytes;
        dataLimitBytes = limit < maxDataBytes(heapBytes) ? Math.max(limit - expectedBytes, limit / 2) : limit;
        roomBytes = heapBytes - headroomBytes - strongBytes - storedBytes;
        long boundBytes = Math.min(other.boundBytes, (long) (ALARM * (double) heapBytes) - storedBytes);
        burstRoomBytes = roomBytes - Math.max(0, boundBytes - other.bytes);
        long lastingBytes = storedBytes + keptBytes + cachedBytes;
        lastingAtCollectionBytes = Math.min(lastingAtCollectionBytes, lastingBytes);
        if (needsCollection(
                other, heldBytes, cachedBytes, lastingBytes - lastingAtCollectionBytes > other.marginBytes)) {
            lastingAtCollectionBytes = lastingBytes;
            var _ = other.collect();
        }
        return claimedBytes.get() > 0;
    }

    private boolean isAboutToRefuse(long storedBytes, long limit) {
        return limit < maxDataBytes(heapBytes) && storedBytes >= Math.max(limit / 2, limit - heapBytes / 16);
    }

    private boolean needsCollection(ApplicationHeap other, long heldBytes, long cachedBytes, boolean hasGrown) {
        long accounted = dataBytes + heldBytes;
        if (accounted < heapBytes / 100) {
            return false;
        }
        boolean full = dataLimitBytes < maxDataBytes(heapBytes) && dataBytes >= 0.9 * (double) dataLimitBytes;
        double alarm = ALARM + (hasGrown ? 0 : ALARM_STEP * Math.min(2, other.needlessCollections));
        boolean mayHaveGrown = other.boundBytes - other.bytes > other.marginBytes
                && other.boundBytes + accounted > alarm * (double) heapBytes
                && (isTight(dataBytes, other.boundBytes) || claimedBytes.get() > burstRoomBytes / 2);
        // Memory that the application has released must neither evict an entry nor refuse a write.
        boolean mayHaveShrunk = full
                || (hasGrown && isTight(dataBytes, other.bytes))
                || (other.bytes > heapBytes / 4
                        && claimedBytes.get() - cachedBytes > Math.max(other.marginBytes, roomBytes / 2));
        boolean urgent = mayHaveGrown && other.boundBytes + accounted > (ALARM + 2 * ALARM_STEP) * (double) heapBytes;
        return (mayHaveGrown || mayHaveShrunk) && other.mayCollect(hasGrown, urgent, full);
    }

    private boolean isTight(long storedBytes, long otherBytes) {
        long limit = dataLimitBeside(otherBytes);
        return limit < maxDataBytes(heapBytes) && storedBytes >= TIGHT * (double) limit;
    }

    /**
     * Returns a future that completes when {@link #dataLimitBytes} reliably says whether the data can grow by the given
     * amount at once. The future never fails.
     */
    public synchronized CompletableFuture<?> whenKnownToFit(long moreBytes) {
        ApplicationHeap other = application();
        boolean doubtful = other.boundBytes - other.bytes > other.marginBytes
                && dataBytes + moreBytes > dataLimitBeside(other.boundBytes)
                && dataBytes + moreBytes <= dataLimitBytes();
        return doubtful && moreBytes > other.marginBytes
                ? other.collect().thenRun(() -> measure(dataBytes))
                : CompletableFuture.completedFuture(true);
    }

    private synchronized ApplicationHeap application() {
        if (application == null) {
            Collector observed = collector.get();
            application = new ApplicationHeap(observed, nanos, heapBytes);
            if (observed.isConcurrent()) {
                // The application keeps allocating while the collector works, and a small heap has few regions.
                headroomBytes = Math.max(heapBytes / 8, Math.min(heapBytes / 5, 64 * MIB));
            }
        }
        return application;
    }

    /** Returns the bytes of the application, the data, each {@link HeapUse} and the free heap, by their names. */
    public Map<String, Long> accounts() {
        Map<String, Long> bytes = new LinkedHashMap<>();
        bytes.put("application", applicationBytes);
        bytes.put("data", dataBytes);
        for (HeapUse use : HeapUse.values()) {
            bytes.put(use.label(), 0L);
        }
        accounts.forEach(entry -> bytes.merge(entry.use.label(), entry.held.get(), Long::sum));
        long usedBytes = bytes.values().stream().mapToLong(Long::longValue).sum();
        bytes.put("free", Math.max(0, heapBytes - usedBytes));
        return Collections.unmodifiableMap(bytes);
    }
}
