package io.elastickv.embedded.internal.storage.engine;

import java.util.Collections;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.atomic.AtomicLong;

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

    /**
     * The accounts, each of which counts the bytes of one owner, such as a bucket. The references are weak. If a bucket
     * is never closed, its bytes leave the total when its account is garbage collected.
     */
    private final Set<Account> accounts = Collections.newSetFromMap(new WeakHashMap<>());

    private StoredBytes() {}

    /** Counts the bytes of one bucket or index. */
    public static final class Account {
        private final AtomicLong bytes = new AtomicLong();

        public void add(long change) {
            bytes.addAndGet(change);
        }

        public void set(long total) {
            bytes.set(total);
        }

        public long bytes() {
            return bytes.get();
        }

        void clear() {
            bytes.set(0);
        }
    }

    /** Creates an empty account that counts toward {@link #total}. The caller must keep a reference to the account. */
    public synchronized Account open() {
        Account account = new Account();
        accounts.add(account);
        return account;
    }

    /** Returns the sum of all accounts in bytes. */
    public synchronized long total() {
        return accounts.stream().mapToLong(account -> account.bytes.get()).sum();
    }
}
