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
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Grants exclusive write access to a directory. An operating system lock on the file {@value #FILE} keeps other
 * processes out.
 *
 * <p>An operating system lock on a file is easily lost. As soon as any code in a process closes the file, the operating
 * system releases all locks of that process on the file. Even code that merely copies the file has this effect. This
 * class therefore adds three safeguards:
 *
 * <ul>
 *   <li>This class never opens a lock file twice. A JVM-wide set records the locked directories and lock files. The set
 *       recognizes a directory or file even if a different path leads to it.
 *   <li>{@link #renew} reacquires the lock without letting another process in, and checks that the lock file still
 *       exists.
 *   <li>If process A loses its lock and process B takes over the directory, A notices the takeover. B first replaces a
 *       marker file (see {@link #mark}), and from then on {@link #check} fails in A. A runs the check before each
 *       write, so that it does not change B's files. A also runs the check after each sync, because a successful check
 *       proves that the data was on disk before any takeover and will be seen by B.
 * </ul>
 *
 * <p>Thread-safe.
 */
public final class DirectoryLock implements AutoCloseable {

    /** The name of the lock file in the directory. */
    public static final String FILE = "lock";

    /**
     * The offset of the byte in the lock file that the directory's owner keeps locked.
     *
     * <p>Locking single bytes is compatible with the versions of this library that lock the whole lock file. This
     * version locks only byte 0 ({@code OWNED}) and byte 1 ({@link #GATE}). The operating system refuses a lock on the
     * whole file while another process has locked one of its bytes. A process that runs one of the other versions
     * therefore cannot lock a directory that this version is using.
     */
    private static final long OWNED = 0;

    /**
     * The offset of the gate byte in the lock file. Every process must lock the gate byte before locking the ownership
     * byte, {@link #OWNED}.
     *
     * <p>The lock file has a second lockable byte so that the directory's owner can renew its lock safely. Renewal is
     * needed because the operating system drops the lock if any code in the process closes the file. To renew, the
     * owner unlocks {@code OWNED} and locks it again. The owner holds the lock on {@code GATE} during these two steps,
     * which keeps other processes from taking {@code OWNED} in between.
     */
    private static final long GATE = 1;

    private static final long RECHECK_NANOS = 1_000_000;

    /** The identities of the directories and lock files that this process owns. */
    private static final Set<Object> OWNERS = new HashSet<>();

    /**
     * Holds the file channels that are left over from failed attempts to lock a directory. A channel is stored here if
     * the lock file was already locked by another copy of this library, which runs in the same process under a
     * different class loader.
     *
     * <p>The channels must stay open, because closing a file releases all of the process's locks on that file. The next
     * attempt to lock the file reuses the channel.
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
    private volatile long checkedNanos = System.nanoTime() - RECHECK_NANOS;

    private record Mark(Path file, String content, @Nullable Object id, FileTime modified) {}

    private DirectoryLock(Path directory, Object directoryId, Object lockId, FileChannel channel, FileLock owned) {
        this.directory = directory;
        this.lockFile = directory.resolve(FILE);
        this.directoryId = directoryId;
        this.lockId = lockId;
        this.channel = channel;
        this.owned = owned;
    }

    /** Locks an existing directory. Returns null if this process or another process already owns the directory. */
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
                return null; // The lock file is shared with another directory that this process has already locked.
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
            // Read the file key (such as the inode) again. A file in a container image gets a new key when it is first
            // opened for writing.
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
            // Expected on every start except the first.
        }
    }

    private static @Nullable FileLock take(FileChannel channel) throws IOException {
        try (FileLock gate = channel.tryLock(GATE, 1, false)) {
            return gate == null ? null : channel.tryLock(OWNED, 1, false);
        }
    }

    /**
     * Returns an identity for a file that does not depend on the path by which the file is reached. Windows has no file
     * keys, so the real path is used there.
     */
    private static Object idOf(Path file) throws IOException {
        Object key = Files.readAttributes(file, BasicFileAttributes.class).fileKey();
        return key == null ? file.toRealPath() : List.of(file.getFileSystem(), key);
    }

    /**
     * Records that this process has just written {@code content} to the marker file {@code file}. The marker file
     * reveals a change of the directory's owner. Each process replaces the marker file exactly once, after locking the
     * directory. If the content changes later, another process must have taken over the directory.
     */
    public void mark(Path file, String content) throws IOException {
        BasicFileAttributes now = Files.readAttributes(file, BasicFileAttributes.class);
        mark = new Mark(file, content, now.fileKey(), now.lastModifiedTime());
    }

    /**
     * Checks that no other process has owned the directory since {@link #mark} was called. Reads the attributes of one
     * file, which takes a few microseconds.
     *
     * @throws DirectoryLostException if ownership was lost; all later calls throw this exception too
     * @throws IOException if the check cannot be performed
     */
    public void check() throws IOException {
        long now = System.nanoTime();
        throwIfLost();
        Mark known = mark;
        if (known != null) {
            BasicFileAttributes present = attributes(known.file);
            if (!present.lastModifiedTime().equals(known.modified) || !Objects.equals(present.fileKey(), known.id)) {
                if (!Files.readString(known.file).equals(known.content)) {
                    throw lose("another process has written to it");
                }
                mark(known.file, known.content); // The content is unchanged, so the file was only copied or touched.
            }
        }
        checkedNanos = now;
    }

    /**
     * Checks that this process still owns the directory, unless the last {@link #check} was at most a millisecond ago.
     * Before acknowledging a write as stored, always call {@link #check} instead.
     *
     * <p>Before writing to a file, it is enough to know that this process owned the directory a millisecond ago. A
     * process that takes over the directory first announces itself by replacing a marker file, which holds none of the
     * stored data. That process needs more than a millisecond before it modifies any other file. A write within that
     * millisecond therefore cannot damage anything that the new owner has written.
     */
    void checkUnlessRecent() throws IOException {
        throwIfLost();
        if (System.nanoTime() - checkedNanos > RECHECK_NANOS) {
            check();
        }
    }

    private void throwIfLost() throws DirectoryLostException {
        String before = lost;
        if (before != null) {
            throw new DirectoryLostException(before);
        }
    }

    private void checkLockFile() throws IOException {
        Object present = attributes(lockFile).fileKey();
        if (present != null && !lockId.equals(List.of(lockFile.getFileSystem(), present))) {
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
        String why = "dataDirectory = " + directory + ": " + how
                + " while this node was using the directory, so this node has stopped"
                + " writing. Make sure that only one node uses the directory and that no"
                + " other program changes its files, and then restart the node";
        lost = why;
        return new DirectoryLostException(why);
    }

    /**
     * Reacquires the operating system lock, in case other code in this process has closed the lock file. Call this
     * method periodically.
     */
    public synchronized void renew() throws IOException {
        if (closed) {
            return;
        }
        checkLockFile();
        try (FileLock gate = channel.tryLock(GATE, 1, false)) {
            if (gate == null) {
                return; // Another process is trying to lock the directory. If it succeeds, check() will detect that.
            }
            owned.release();
            FileLock again = channel.tryLock(OWNED, 1, false);
            if (again == null) {
                throw lose("another process has locked it");
            }
            owned = again;
        }
    }

    /** Returns a view of {@code files} that refuses all modifications once ownership of the directory is lost. */
    public NodeFiles guard(NodeFiles files) {
        return new GuardedFiles(files, this::check, this::checkUnlessRecent);
    }

    /** Releases the directory. Idempotent. */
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
                    // Close the channel first, and only then remove the directory from the set of owned directories. In
                    // the opposite order, another node in this process could lock the directory in between. Closing
                    // this channel would then release the other node's lock.
                    OWNERS.remove(directoryId);
                    OWNERS.remove(lockId);
                }
            }
        }
    }
}
