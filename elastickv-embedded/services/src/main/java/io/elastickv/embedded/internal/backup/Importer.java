package io.elastickv.embedded.internal.backup;

import io.elastickv.api.BackupInfo;
import io.elastickv.api.Backups.Progress;
import io.elastickv.api.Batch;
import io.elastickv.api.Bytes;
import io.elastickv.api.Condition;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.Expiry;
import io.elastickv.api.ImportMode;
import io.elastickv.api.ImportResult;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.KeySlot;
import io.elastickv.api.OutcomeUnknownException;
import io.elastickv.api.PutOptions;
import io.elastickv.api.ScanCursor;
import io.elastickv.api.ScanPage;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.api.WriteResult;
import io.elastickv.embedded.internal.backup.file.BackupContents;
import io.elastickv.embedded.internal.backup.file.BackupFormat;
import io.elastickv.embedded.internal.backup.file.EntryCount;
import io.elastickv.embedded.internal.client.Store;
import io.elastickv.embedded.internal.client.call.ScanCalls;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.files.NodeFiles;
import io.elastickv.embedded.internal.queue.state.QueueBackups;
import io.elastickv.embedded.internal.shared.ClusterFeature;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Verifies a backup and then writes the backup's entries to the store. The entries are written as ordinary batches,
 * many in parallel. Each batch is retried until the store acknowledges the batch. Retrying is safe, because writing an
 * entry twice is harmless. Not thread-safe.
 */
final class Importer {

    private static final Logger LOG = LoggerFactory.getLogger(Importer.class);

    /** Entries are buffered up to this size, so that many entries of the same slot can be sent in one batch. */
    private static final int GATHER_BYTES = 4 << 20;

    private static final int BATCH_BYTES = 256 << 10;
    private static final int BATCH_ENTRIES = 256;
    private static final int PAGE = 100;

    private final NodeFiles files;
    private final Environment environment;
    private final Store store;
    private final TokenFloor tokens;
    private final BooleanSupplier nodeClosed;

    private record Entry(Bytes key, Bytes value, long expiresAtMillis) {

        int bytes() {
            return key.length() + value.length();
        }

        /** Returns whether the entry is included in the numbers that the import reports. */
        boolean isCounted() {
            return EntryCount.isOfApplication(UnsafeBytes.array(key));
        }

        PutOptions options() {
            PutOptions options = optionsFor(expiresAtMillis);
            // Setting back the counter of a running ID generator could repeat IDs.
            return HiddenKeys.spaceOf(key) == HiddenKeys.ID_COUNTER ? options.when(Condition.absent()) : options;
        }
    }

    /** Returns the options of a put that restores an entry with the given expiry time, which is 0 for none. */
    static PutOptions optionsFor(long expiresAtMillis) {
        return PutOptions.defaults()
                .expiry(expiresAtMillis == 0 ? Expiry.never() : Expiry.at(Instant.ofEpochMilli(expiresAtMillis)));
    }

    Importer(Environment environment, NodeFiles files, Store store, TokenFloor tokens, BooleanSupplier nodeClosed) {
        this.environment = environment;
        this.tokens = tokens;
        this.files = files;
        this.store = store;
        this.nodeClosed = nodeClosed;
    }

    /** See {@link io.elastickv.api.Backups#importFrom}. */
    ImportResult run(Path file, ImportMode mode, long deadlineNanos, Consumer<Progress> listener) {
        BackupContents contents = new BackupContents(files, file, listener);
        BackupInfo info = contents.info();
        if (contents.hasHiddenEntries()) {
            store.await(false, here -> here.whenActive(ClusterFeature.HIDDEN_KEYS));
            awaitVersionOfQueues(contents);
        }
        tokens.awaitInitialVersion(deadlineNanos); // The version also says which kinds of data the cluster can have.
        if (mode == ImportMode.INTO_EMPTY) {
            checkEmpty(deadlineNanos);
        }
        tokens.raise(contents.millisAboveTokens(), deadlineNanos);

        RepeatedWrites writes =
                new RepeatedWrites(environment, store.scheduler()::after, store.async(), deadlineNanos, nodeClosed);
        try (CollectionImport collections = new CollectionImport(store, writes)) {
            listener.accept(progress(0, info));
            Gathering gathering = new Gathering(writes, () -> listener.accept(progress(writes.entriesDone(), info)));
            Set<String> queues = new HashSet<>();
            contents.forEach((key, value, expiresAtMillis) -> {
                Entry entry = new Entry(UnsafeBytes.wrap(key), UnsafeBytes.wrap(value), expiresAtMillis);
                if (collections.accept(entry.key(), entry.value())) {
                    return;
                }
                boolean ofQueue = HiddenKeys.spaceOf(key) == HiddenKeys.QUEUE;
                if (ofQueue && queues.add(QueueBackups.nameOf(entry.key())) && mode == ImportMode.OVER_EXISTING) {
                    emptyQueue(QueueBackups.nameOf(entry.key()), writes);
                }
                if (!ofQueue) {
                    gathering.add(entry);
                } else if (!QueueBackups.isTimer(entry.key()) && !QueueBackups.isHead(entry.key())) {
                    Bytes readable = QueueBackups.readableValue(store, entry.key(), entry.value());
                    gathering.add(new Entry(entry.key(), readable, expiresAtMillis));
                }
            });
            gathering.flush();
            collections.finish(contents);
            if (!queues.isEmpty()) {
                finishQueues(contents, gathering, writes);
            }
            writes.awaitAll();
            listener.accept(progress(writes.entriesDone(), info));
        } catch (RuntimeException e) {
            throw partialImportFailure(file, info, writes, e);
        }
        LOG.info(
                "imported {} entries from {}; {} had expired",
                writes.entriesDone() - writes.expired(),
                file,
                writes.expired());
        return new ImportResult(info, writes.entriesDone() - writes.expired(), writes.expired());
    }

    /** Waits for cluster version 4 if the backup has a queue that the nodes of an earlier release could not read. */
    private void awaitVersionOfQueues(BackupContents contents) {
        if (store.isActive(ClusterFeature.EXTENDED_QUEUES)) {
            return;
        }
        contents.forEach((key, value, expiresAtMillis) -> {
            if (HiddenKeys.spaceOf(key) == HiddenKeys.QUEUE
                    && QueueBackups.needsExtendedQueues(UnsafeBytes.wrap(key), UnsafeBytes.wrap(value))) {
                store.await(false, here -> here.whenActive(ClusterFeature.EXTENDED_QUEUES));
            }
        });
    }

    /**
     * Deletes the existing queue with the given name, unless this import has already done so. The deletion must precede
     * the restoring of that queue's entries. Otherwise, the existing messages would remain beside the restored ones,
     * but the restored queue would have no record of them and could neither deliver nor delete them.
     */
    private void emptyQueue(String name, RepeatedWrites writes) {
        writes.addUncounted(0, target -> QueueBackups.deleteEntries(store, name));
        writes.awaitAll();
    }

    /**
     * Restores the timers and the heads of the queues, after their other entries have been restored. These entries tell
     * consumers which messages to receive, so restoring them earlier would make a running consumer skip the messages
     * that are still missing.
     *
     * <p>The timers, which say when a delayed or received message is due, are restored first. Each queue's head, the
     * entry with the queue's counters, is restored last, because writing the head wakes the waiting consumers.
     */
    private void finishQueues(BackupContents contents, Gathering gathering, RepeatedWrites writes) {
        writes.awaitAll();
        Map<Bytes, Bytes> heads = new LinkedHashMap<>();
        contents.forEach((key, value, expiresAtMillis) -> {
            if (HiddenKeys.spaceOf(key) != HiddenKeys.QUEUE) {
                return;
            }
            Entry entry = new Entry(UnsafeBytes.wrap(key), UnsafeBytes.wrap(value), expiresAtMillis);
            if (QueueBackups.isHead(entry.key())) {
                heads.put(entry.key(), entry.value());
            } else if (QueueBackups.isTimer(entry.key())) {
                gathering.add(entry);
            }
        });
        gathering.flush();
        // The additional entry is not in the backup, so the import does not count it.
        BiConsumer<Bytes, Bytes> put =
                (key, value) -> writes.addUncounted(key.length() + value.length(), target -> target.put(key, value));
        heads.replaceAll((key, head) -> QueueBackups.withNewIds(store, key, head, put));
        writes.awaitAll();
        heads.forEach((key, head) -> gathering.add(new Entry(key, head, 0)));
        gathering.flush();
    }

    /** Collects entries, so that the entries of one slot can be written in batches. */
    private static final class Gathering {
        private final Map<Integer, List<Entry>> bySlot = new LinkedHashMap<>();
        private final RepeatedWrites writes;
        private final Runnable reportProgress;
        private long bytes;

        Gathering(RepeatedWrites writes, Runnable reportProgress) {
            this.writes = writes;
            this.reportProgress = reportProgress;
        }

        void add(Entry entry) {
            bySlot.computeIfAbsent(KeySlot.of(entry.key()), slot -> new ArrayList<>())
                    .add(entry);
            bytes += entry.bytes() + 2L * BackupFormat.ENTRY_HEADER_BYTES;
            if (bytes >= GATHER_BYTES) {
                flush();
                reportProgress.run();
            }
        }

        void flush() {
            bySlot.values().forEach(entries -> write(entries, writes));
            bySlot.clear();
            bytes = 0;
        }
    }

    private static Progress progress(long written, BackupInfo info) {
        return new Progress(
                Progress.Stage.IMPORTING, written, info.entries() == 0 ? 1 : (double) written / info.entries());
    }

    private static RuntimeException partialImportFailure(
            Path file, BackupInfo info, RepeatedWrites writes, RuntimeException cause) {
        writes.stop();
        if (!writes.mayHaveWritten()) {
            return cause;
        }
        return new OutcomeUnknownException(
                "import of " + file + ": " + writes.entriesDone() + " of " + info.entries()
                        + " keys were written, and more may have been; repeat the import with"
                        + " OVER_EXISTING, which overwrites existing keys. "
                        + cause.getMessage(),
                cause);
    }

    /** Checks that the store is empty. Uses a scan because a count would include keys that have just expired. */
    private void checkEmpty(long deadlineNanos) {
        checkEmpty(HiddenKeys.VISIBLE, deadlineNanos);
        for (byte space = 1; HiddenKeys.isSpace(space) && store.isActive(ClusterFeature.HIDDEN_KEYS); space++) {
            if (EntryCount.holdsApplicationData(space)) {
                checkEmpty(space, deadlineNanos);
            }
        }
    }

    private void checkEmpty(byte space, long deadlineNanos) {
        Duration left = Duration.ofNanos(Math.max(1_000_000, deadlineNanos - environment.nanoTime()));
        // A scan returns an empty page only at its end.
        ScanPage page = store.withTimeout(left)
                .await(false, here -> here.future(ScanCalls.scan(space, ScanCursor.START, PAGE)));
        if (!page.keys().isEmpty()) {
            throw new InvalidRequestException(
                    InvalidRequestException.Reason.NOT_EMPTY,
                    "the cluster has keys already; import into an empty"
                            + " cluster, or use OVER_EXISTING to replace existing keys");
        }
    }

    private static void write(List<Entry> entriesOfOneSlot, RepeatedWrites writes) {
        int from = 0;
        while (from < entriesOfOneSlot.size()) {
            int to = from;
            int bytes = 0;
            while (to < entriesOfOneSlot.size()
                    && to - from < BATCH_ENTRIES
                    && (to == from || bytes + entriesOfOneSlot.get(to).bytes() <= BATCH_BYTES)) {
                bytes += entriesOfOneSlot.get(to++).bytes();
            }
            List<Entry> entries = List.copyOf(entriesOfOneSlot.subList(from, to));
            int counted = (int) entries.stream().filter(Entry::isCounted).count();
            writes.add(counted, bytes, writeOf(entries));
            from = to;
        }
    }

    private static RepeatedWrites.Write writeOf(List<Entry> entries) {
        if (entries.size() == 1) {
            Entry entry = entries.get(0);
            return target -> target.put(entry.key(), entry.value(), entry.options())
                    .thenApply(result -> expired(entries, List.of(result)));
        }
        Batch.Builder builder = Batch.builder();
        entries.forEach(entry -> builder.put(entry.key(), entry.value(), entry.options()));
        Batch batch = builder.build();
        return target -> target.execute(batch).thenApply(result -> expired(entries, result.results()));
    }

    /**
     * Returns 1 if the imported entry had already expired, and 0 otherwise. A put with an expiry time in the past
     * deletes the key, which shows as version 0 in the result.
     */
    static int expired(WriteResult result) {
        return result.version() == 0 ? 1 : 0;
    }

    private static int expired(List<Entry> entries, List<WriteResult> results) {
        return IntStream.range(0, entries.size())
                .filter(i -> entries.get(i).isCounted())
                .map(i -> expired(results.get(i)))
                .sum();
    }

    /** Returns whether {@code failure} is permanent, so that a retry would be pointless. */
    static boolean isFinal(Throwable failure) {
        return failure instanceof InvalidRequestException || !(failure instanceof ElastickvException);
    }
}
