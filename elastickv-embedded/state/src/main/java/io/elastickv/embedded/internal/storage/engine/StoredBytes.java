package io.elastickv.embedded.internal.storage.engine;

import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Counts the bytes that are stored on the heap, off the heap or on disk. The count covers the whole JVM, because all
 * nodes in a JVM share its memory. This class is thread-safe.
 */
public final class StoredBytes {
    public static final StoredBytes HEAP = new StoredBytes();
    public static final StoredBytes OFF_HEAP = new StoredBytes();
    public static final StoredBytes DISK = new StoredBytes();

    /**
     * The heap of incomplete indexes. Such an index may turn out not to fit, and must not make a node refuse writes.
     */
    public static final StoredBytes INDEX_BUILDS = new StoredBytes();

    /** The additional heap that indexes will probably take when they have caught up with the writes. */
    public static final StoredBytes INDEX_BACKLOGS = new StoredBytes();

    /** The memory that the off-heap entries would take in addition if they were on the heap. */
    public static final StoredBytes SAVED_OFF_HEAP = new StoredBytes();

    /** A running total, because a node has an account for each slot and reads the total many times per second. */
    private final LongAdder total = new LongAdder();

    private final Set<Entry> entries = ConcurrentHashMap.newKeySet();
    private final ReferenceQueue<Account> abandoned = new ReferenceQueue<>();

    StoredBytes() {}

    /** Counts the bytes of one bucket or index. */
    public static final class Account {
        private final AtomicLong bytes = new AtomicLong();
        private final @Nullable LongAdder total;

        /** Creates an account that counts toward no total. */
        public Account() {
            this(null);
        }

        private Account(@Nullable LongAdder total) {
            this.total = total;
        }

        public void add(long change) {
            if (change != 0) {
                bytes.addAndGet(change);
                report(change);
            }
        }

        public void set(long count) {
            report(count - bytes.getAndSet(count));
        }

        private void report(long change) {
            if (total != null) {
                total.add(change);
            }
        }

        public long bytes() {
            return bytes.get();
        }

        void clear() {
            set(0);
        }
    }

    /** Keeps an account's count, so that the bytes of a bucket that is never closed leave the total with the bucket. */
    private static final class Entry extends WeakReference<Account> {
        final AtomicLong bytes;

        Entry(Account account, ReferenceQueue<Account> queue) {
            super(account, queue);
            this.bytes = account.bytes;
        }
    }

    /** Creates an empty account that counts toward {@link #total}. The caller must keep a reference to the account. */
    public Account open() {
        forgetAbandoned();
        Account account = new Account(total);
        entries.add(new Entry(account, abandoned));
        return account;
    }

    /** Returns the sum of all accounts in bytes. */
    public long total() {
        forgetAbandoned();
        return total.sum();
    }

    private void forgetAbandoned() {
        for (Reference<?> next = abandoned.poll(); next instanceof Entry entry; next = abandoned.poll()) {
            entries.remove(entry);
            total.add(-entry.bytes.get());
        }
    }
}
