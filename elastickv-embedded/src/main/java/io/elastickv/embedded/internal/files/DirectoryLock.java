package io.elastickv.embedded.internal.files;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The right to write to a directory. Other processes are kept out by a lock of the system on the file {@value #FILE};
 * but the system gives up all locks that a process has on a file as soon as any part of the process closes that file,
 * be it to copy it. Therefore
 *
 * <ul>
 *   <li>who owns what is also kept in the process, by the identity of the files, so that the file is never opened a
 *       second time here;
 *   <li>{@link #renew} takes the lock again without letting anybody in, and finds out whether the file is still there;
 *   <li>{@link #check} finds out whether somebody else has had the directory meanwhile: every owner puts a new file in
 *       the place of the one that {@link #mark} names. Who checks before each write does not write into the files of
 *       another one, and who checks after a sync knows that the next owner will read what was synced.
 * </ul>
 *
 * <p>Thread-safe.
 */
public final class DirectoryLock implements AutoCloseable {

    /** The file in the directory that is locked. */
    public static final String FILE = "lock";

    /** What is held. Versions that lock the whole file exclude, and are excluded by, each of the two bytes. */
    private static final long OWNED = 0;

    /** Whoever takes {@link #OWNED} has this one, so that it can be let go for a moment to be renewed. */
    private static final long GATE = 1;

    private static final long LATELY_NANOS = 1_000_000;

    /** What the directories and lock files are known by that are owned in this process. */
    private static final Set<Object> OWNERS = new HashSet<>();

    /**
     * Open lock files that are locked by the same library under another class loader: closing them would unlock them.
     * They are used at the next attempt.
     */
    private static final Map<Object, FileChannel> PARKED = new HashMap<>();

    private final Path directory;
    private final Path lockFile;
    private final Object directoryId;
    private final Object lockId;
    private final FileChannel channel;
    private FileLock owned;
    private boolean closed;
    private volatile @Nullable Mark mark;
    private volatile @Nullable String lost;
    private volatile long checkedNanos = System.nanoTime() - LATELY_NANOS;

    private record Mark(Path file, String content, @Nullable Object id, FileTime modified) {}

    private DirectoryLock(Path directory, Object directoryId, Object lockId, FileChannel channel, FileLock owned) {
        this.directory = directory;
        this.lockFile = directory.resolve(FILE);
        this.directoryId = directoryId;
        this.lockId = lockId;
        this.channel = channel;
        this.owned = owned;
    }

    /** Takes an existing {@code directory}; null if somebody has it, in this process or in another one. */
    public static @Nullable DirectoryLock tryLock(Path directory) throws IOException {
        synchronized (OWNERS) {
            Object directoryId = idOf(directory);
            if (OWNERS.contains(directoryId)) {
                return null;
            }
            Path file = directory.resolve(FILE);
            create(file);
            Object lockId = idOf(file);
            if (OWNERS.contains(lockId)) {
                return null; // two directories with the same file in them
            }
            FileChannel channel = PARKED.remove(lockId);
            if (channel == null) {
                channel = FileChannel.open(file, StandardOpenOption.WRITE);
            }
            FileLock owned;
            try {
                owned = take(channel);
            } catch (OverlappingFileLockException e) {
                PARKED.put(lockId, channel);
                return null;
            } catch (IOException e) {
                channel.close();
                throw e;
            }
            if (owned == null) {
                channel.close();
                return null;
            }
            // Anew: in a container's image the file gets another identity when it is opened for writing first.
            lockId = idOf(file);
            OWNERS.add(directoryId);
            OWNERS.add(lockId);
            return new DirectoryLock(directory, directoryId, lockId, channel, owned);
        }
    }

    private static void create(Path file) throws IOException {
        try {
            Files.createFile(file);
        } catch (FileAlreadyExistsException e) {
            // As after every start but the first.
        }
    }

    private static @Nullable FileLock take(FileChannel channel) throws IOException {
        try (FileLock gate = channel.tryLock(GATE, 1, false)) {
            return gate == null ? null : channel.tryLock(OWNED, 1, false);
        }
    }

    /** What a file is known by under whatever name: on Windows, where files have no numbers, its full name. */
    private static Object idOf(Path file) throws IOException {
        Object key = Files.readAttributes(file, BasicFileAttributes.class).fileKey();
        return key == null ? file.toRealPath() : key;
    }

    /**
     * {@code file} was just replaced by this owner with one of this {@code content}, as every owner does once, and only
     * then.
     */
    public void mark(Path file, String content) throws IOException {
        BasicFileAttributes now = Files.readAttributes(file, BasicFileAttributes.class);
        mark = new Mark(file, content, now.fileKey(), now.lastModifiedTime());
    }

    /**
     * Finds out whether somebody else has had the directory. Costs a look at a file's attributes, some microseconds.
     *
     * @throws DirectoryLostException if so, from then on always
     * @throws IOException if that cannot be found out
     */
    public void check() throws IOException {
        long now = System.nanoTime();
        checkBefore();
        Mark known = mark;
        if (known != null) {
            BasicFileAttributes present = attributes(known.file);
            if (!present.lastModifiedTime().equals(known.modified) || !Objects.equals(present.fileKey(), known.id)) {
                if (!Files.readString(known.file).equals(known.content)) {
                    throw lose("another process has written to it");
                }
                mark(known.file, known.content); // the same again: it was copied or touched
            }
        }
        checkedNanos = now;
    }

    /**
     * As {@link #check}, unless that was a moment ago: the next owner needs longer than that from its mark to the first
     * file that it changes. What is acknowledged needs the other one.
     */
    void checkLately() throws IOException {
        checkBefore();
        if (System.nanoTime() - checkedNanos > LATELY_NANOS) {
            check();
        }
    }

    private void checkBefore() throws DirectoryLostException {
        String before = lost;
        if (before != null) {
            throw new DirectoryLostException(before);
        }
    }

    private void checkLockFile() throws IOException {
        Object present = attributes(lockFile).fileKey();
        if (present != null && !present.equals(lockId)) {
            throw lose("its file '" + FILE + "' was replaced");
        }
    }

    private BasicFileAttributes attributes(Path file) throws IOException {
        try {
            return Files.readAttributes(file, BasicFileAttributes.class);
        } catch (NoSuchFileException e) {
            throw lose("its file '" + file.getFileName() + "' was deleted");
        }
    }

    private DirectoryLostException lose(String how) {
        String why = "dataDirectory = " + directory + ": " + how + " while this node was using it, so that this node"
                + " writes no more. Let one node at a time use a directory, and nobody change its files; then start the"
                + " node again";
        lost = why;
        return new DirectoryLostException(why);
    }

    /** Takes the system's lock again, in case that the process has closed the file; to be called every now and then. */
    public synchronized void renew() throws IOException {
        if (closed) {
            return;
        }
        checkLockFile();
        try (FileLock gate = channel.tryLock(GATE, 1, false)) {
            if (gate == null) {
                return; // somebody is trying to get the directory: if he can, check() will tell
            }
            owned.release();
            FileLock again = channel.tryLock(OWNED, 1, false);
            if (again == null) {
                throw lose("another process has locked it");
            }
            owned = again;
        }
    }

    /** The same {@code files}, as long as the directory is this owner's: then nothing can be written any more. */
    public NodeFiles guard(NodeFiles files) {
        return new GuardedFiles(files, this::check, this::checkLately);
    }

    /** Lets others have the directory. Idempotent. */
    @Override
    public void close() throws IOException {
        synchronized (OWNERS) {
            synchronized (this) {
                if (closed) {
                    return;
                }
                closed = true;
                try {
                    channel.close();
                } finally {
                    // Not earlier: the next owner's lock would go with this one's file.
                    OWNERS.remove(directoryId);
                    OWNERS.remove(lockId);
                }
            }
        }
    }
}
