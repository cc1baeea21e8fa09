package io.elastickv.rocksdb.internal.db;

import io.elastickv.embedded.internal.files.FileTrees;
import io.elastickv.embedded.internal.files.NodeFiles;
import io.elastickv.embedded.internal.node.base.NodeThreads;
import io.elastickv.embedded.internal.storage.DiskSpace;
import io.elastickv.embedded.internal.storage.checkpoint.SlotSpan;
import io.elastickv.embedded.internal.storage.engine.StorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The databases of one node, and their shared threads and memory. Thread-safe.
 *
 * <p>The directory holds only working copies, which the next start deletes. All durable data is in checkpoints.
 */
public final class Databases implements AutoCloseable {
    public static final int LARGE_VALUE_BYTES = 256 << 10;

    private static final String READER = "disk-reader";
    private static final Logger LOG = LoggerFactory.getLogger(Databases.class);
    private static final int READERS = 16;
    private static final long CLOSE_SECONDS = 30;

    /** The name of the marker file for a range of slots whose checkpoints may be corrupt. */
    private static final Pattern SUSPECT = Pattern.compile("verify-([0-9]{1,5})-([0-9]{1,5})");

    /** Lets one of the readers at a time read a large value, so that the readers together need little memory. */
    public final Object largeValues = new Object();

    public final DiskFormat format = new DiskFormat();
    public final RowCache rows;
    public final SlotDigests digests;
    final Tuning tuning;
    final WriteBuffers buffers;
    private final Path directory;
    private final Set<Database> open = ConcurrentHashMap.newKeySet();
    private final ThreadPoolExecutor readers;
    private final ThreadPoolExecutor scanners;
    private final Workers workers;
    private final CompletableFuture<Boolean> freed = new CompletableFuture<>();
    private final References references = new References(this::free);

    /** Prepares the directory, without opening a database. */
    public Databases(String node, Path directory, long memoryBytes) {
        this.directory = directory;
        try {
            Files.createDirectories(directory);
            deleteWorkingFiles();
            checkHardLinks();
        } catch (IOException e) {
            throw new StorageException(
                    "the disk storage cannot use " + directory + ", which must be writable and on a"
                            + " file system with hard links: " + e,
                    e);
        }
        // After the shutdown, a task runs in its caller, where it fails at once.
        readers = Workers.pool(READERS, NodeThreads.named(node, READER));
        scanners = Workers.pool(READERS, NodeThreads.named(node, READER + "-long"));
        workers = new Workers(node);
        long rowBytes = RowCache.shareOf(memoryBytes);
        rows = RowCache.shared(rowBytes);
        digests = new SlotDigests(SlotDigests.shareOf(memoryBytes));
        tuning = new Tuning(memoryBytes - rowBytes, space());
        NativeThreads.acquire();
        buffers = new WriteBuffers(Math.min(memoryBytes / 2, space().scale(WriteBuffers.MAX_BYTES)), open);
        LOG.debug(
                "node {}: RocksDB {} uses up to {} MiB for its cache and write buffers",
                node,
                RocksDB.rocksdbVersion(),
                memoryBytes >> 20);
    }

    private void deleteWorkingFiles() throws IOException {
        for (String name : NodeFiles.system().list(directory)) {
            if (!SUSPECT.matcher(name).matches()) {
                FileTrees.delete(directory.resolve(name));
            }
        }
    }

    private void checkHardLinks() throws IOException {
        Path file = Files.createFile(newPath());
        Files.delete(Files.createLink(newPath(), file));
        Files.delete(file);
    }

    /** Returns the threads for requests that wait for the disk. */
    public Executor readers() {
        return readers;
    }

    /** Returns the threads for queries that read many keys. */
    public Executor scanners() {
        return scanners;
    }

    /** Returns whether the current thread is one of the {@link #readers} or {@link #scanners}. */
    public static boolean isReader() {
        return Thread.currentThread().getName().contains(READER);
    }

    public Workers workers() {
        return workers;
    }

    /** Returns an unused path among the working files. */
    public Path newPath() {
        if (directory.toFile().mkdir()) {
            LOG.warn("{} was deleted while the node was running, and has been created again", directory);
        }
        return directory.resolve(UUID.randomUUID().toString());
    }

    public DiskSpace space() {
        return DiskSpace.of(directory);
    }

    /** Returns the memory that RocksDB's cache, the indexes and the write buffers use. */
    public long memoryBytes() {
        references.acquire();
        try {
            return tuning.cache.getUsage();
        } finally {
            references.release();
        }
    }

    /** Opens or creates the database in a working directory, which is deleted with the database. Blocks. */
    public Database open(Path path, SlotSpan slots) {
        references.acquire();
        Database database;
        try {
            database = new Database(this, RocksDB.open(tuning.database, path.toString()), path, slots);
        } catch (RocksDBException e) {
            FileTrees.deleteQuietly(path);
            references.release();
            throw Database.translate(e, false);
        }
        open.add(database);
        if (readers.isShutdown()) {
            database.close();
        }
        return database;
    }

    /** Opens a working copy of a checkpoint's database. Verifies all data if the slots have had a failure. Blocks. */
    public Database openCopy(Image image, SlotSpan slots) throws IOException {
        Database database = open(image.copyTo(newPath()).directory(), slots);
        try {
            if (!markersOf(slots).isEmpty()) {
                database.run(RocksDB::verifyChecksum);
            }
            return database;
        } catch (IOException | RuntimeException e) {
            database.close();
            throw e;
        }
    }

    /** Fails every database of some slots, because the databases may share files, and leaves a marker for a restart. */
    void suspect(SlotSpan slots, StorageException cause) {
        try {
            Files.write(directory.resolve("verify-" + slots.first() + "-" + slots.last()), new byte[0]);
        } catch (IOException e) {
            cause.addSuppressed(e);
        }
        open.stream()
                .filter(other -> overlaps(other.slots(), slots.first(), slots.last()))
                .forEach(other -> other.fail(cause));
    }

    /** Records that some slots have been loaded from data that is not suspect. */
    public void trust(SlotSpan slots) throws IOException {
        for (Path marker : markersOf(slots)) {
            Files.deleteIfExists(marker);
        }
    }

    private List<Path> markersOf(SlotSpan slots) throws IOException {
        return NodeFiles.system().list(directory).stream()
                .map(SUSPECT::matcher)
                .filter(name -> name.matches()
                        && overlaps(slots, Integer.parseInt(name.group(1)), Integer.parseInt(name.group(2))))
                .map(name -> directory.resolve(name.group()))
                .toList();
    }

    private static boolean overlaps(SlotSpan slots, int first, int last) {
        return slots.first() <= last && first <= slots.last();
    }

    void closed(Database database) {
        open.remove(database);
        references.release();
    }

    private void free() {
        tuning.close();
        NativeThreads.release();
        freed.complete(true);
    }

    @Override
    public synchronized void close() {
        if (readers.isShutdown()) {
            return;
        }
        readers.shutdown();
        scanners.shutdown();
        references.close(() -> open.forEach(Database::close));
        workers.shutDown();
        try {
            freed.get(CLOSE_SECONDS, TimeUnit.SECONDS);
            workers.awaitEnd(CLOSE_SECONDS);
            readers.awaitTermination(CLOSE_SECONDS, TimeUnit.SECONDS);
            scanners.awaitTermination(CLOSE_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException | TimeoutException e) {
            LOG.warn("a database in {} is still in use after {} s; the node closes anyway", directory, CLOSE_SECONDS);
        }
    }
}
