package io.elastickv.embedded.internal.files;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/**
 * Files in a directory that may get lost to another process, see {@link DirectoryLock}. Nothing is changed without
 * having looked, and nothing counts as synced unless the directory was still the owner's afterwards.
 */
final class GuardedFiles implements NodeFiles {

    /** Finds out whether the directory is still the owner's, and throws if not. */
    interface Look {
        void check() throws IOException;
    }

    private static final long PAUSE_NANOS = 10_000_000;

    private final NodeFiles files;
    private final Look lock;
    private final Look lately;

    /**
     * Guards {@code files}.
     *
     * @param lately does without looking if that was done a moment ago
     */
    GuardedFiles(NodeFiles files, Look lock, Look lately) {
        this.files = files;
        this.lock = lock;
        this.lately = lately;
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
        lock.check(); // as it may create the file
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

    /** Waits if there is no memory to look: whoever asked for the sync could not tell that from one that has failed. */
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
            lately.check();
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
