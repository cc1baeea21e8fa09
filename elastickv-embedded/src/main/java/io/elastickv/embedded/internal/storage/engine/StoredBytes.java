package io.elastickv.embedded.internal.storage.engine;

import java.util.Collections;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.atomic.AtomicLong;

/** How much all buckets of one engine hold in this JVM, whose memory its nodes share. Thread-safe. */
public final class StoredBytes {
    public static final StoredBytes HEAP = new StoredBytes();
    public static final StoredBytes OFF_HEAP = new StoredBytes();

    /** Weak, so that a bucket that is dropped without being closed does not count for ever. */
    private final Set<Account> accounts = Collections.newSetFromMap(new WeakHashMap<>());

    private StoredBytes() {}

    /** The part of one bucket or index. */
    public static final class Account {
        private final AtomicLong bytes = new AtomicLong();

        public void add(long change) {
            bytes.addAndGet(change);
        }

        public long bytes() {
            return bytes.get();
        }

        void clear() {
            bytes.set(0);
        }
    }

    public synchronized Account open() {
        Account account = new Account();
        accounts.add(account);
        return account;
    }

    public synchronized long total() {
        return accounts.stream().mapToLong(account -> account.bytes.get()).sum();
    }
}
