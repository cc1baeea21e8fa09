package io.elastickv.embedded.internal.files;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/**
 * Wraps the file operations on a directory that another process could take over; see {@link DirectoryLock}. Ownership
 * is checked before every modification. A sync succeeds only if the directory is still owned after the sync.
 */
final class GuardedFiles implements NodeFiles {

    /** Checks that the directory is still owned, and throws an exception if it is not. */
    interface OwnershipCheck {
        void check() throws IOException;
    }

    private static final long PAUSE_NANOS = 10_000_000;

    private final NodeFiles files;
    private final OwnershipCheck lock;
    private final OwnershipCheck unlessRecent;

    /**
     * Wraps {@code files}.
     *
     * @param unlessRecent a cheaper check that does nothing if ownership was checked a moment ago
     */
    GuardedFiles(NodeFiles files, OwnershipCheck lock, OwnershipCheck unlessRecent) {
        this.files = files;
        this.lock = lock;
        this.unlessRecent = unlessRecent;
    }

    @Override
    public void createDirectories(Path directory) throws IOException {
        lock.check();
        files.createDirectories(directory);
    }

    @Override
    public List<String> list(Path directory) throws IOException {
        return files.list(directory);
    }

    @Override
    public NodeFile openForWriting(Path file) throws IOException {
        lock.check(); // Opening may create the file, so it counts as a modification.
        return new GuardedFile(files.openForWriting(file));
    }

    @Override
    public NodeFile openForReading(Path file) throws IOException {
        return files.openForReading(file);
    }

    @Override
    public void delete(Path file) throws IOException {
        lock.check();
        files.delete(file);
    }

    @Override
    public void move(Path file, Path target) throws IOException {
        lock.check();
        files.move(file, target);
    }

    @Override
    public boolean exists(Path path) throws IOException {
        return files.exists(path);
    }

    @Override
    public void forceDirectory(Path directory) throws IOException {
        files.forceDirectory(directory);
        lock.check();
    }

    /**
     * Checks after a sync that this process still owns the directory. If the check throws an {@link OutOfMemoryError},
     * the check is retried. Passing the error on would make the caller believe that the sync had failed.
     */
    private void checkSynced() throws IOException {
        while (true) {
            try {
                lock.check();
                return;
            } catch (OutOfMemoryError e) {
                LockSupport.parkNanos(this, PAUSE_NANOS);
            }
        }
    }

    private final class GuardedFile implements NodeFile {

        private final NodeFile file;

        GuardedFile(NodeFile file) {
            this.file = file;
        }

        @Override
        public int read(ByteBuffer target, long position) throws IOException {
            return file.read(target, position);
        }

        @Override
        public int write(ByteBuffer source, long position) throws IOException {
            unlessRecent.check();
            return file.write(source, position);
        }

        @Override
        public void force(boolean metadata) throws IOException {
            file.force(metadata);
            checkSynced();
        }

        @Override
        public long size() throws IOException {
            return file.size();
        }

        @Override
        public void close() throws IOException {
            file.close();
        }
    }
}
