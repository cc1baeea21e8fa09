package io.elastickv.embedded.internal.files;

import io.elastickv.embedded.internal.common.Backoff;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/**
 * Lets a node survive a disk that hangs or is full. Each modification is reported to a {@link DiskActivity}. A
 * modification that finds the disk full takes space from the {@link ReserveFile}, and is repeated. A failed sync is
 * never repeated, because the content of the disk is then unknown. Thread-safe.
 */
public final class WatchedFiles implements NodeFiles {
    private static final long RELEASE_BYTES = 128 << 10;

    private interface Attempt<T> {
        T run() throws IOException;
    }

    private interface Action {
        void run() throws IOException;
    }

    private final NodeFiles files;
    private final DiskActivity activity;
    private final ReserveFile reserve;
    private volatile long keptBytes;
    private volatile boolean waits;
    private volatile boolean waiting;

    public WatchedFiles(NodeFiles files, DiskActivity activity, ReserveFile reserve) {
        this.files = files;
        this.activity = activity;
        this.reserve = reserve;
    }

    /** Sets the part of the reserve that these operations must not use. Initially, they may use all of it. */
    public void keep(long reserveBytes) {
        keptBytes = reserveBytes;
    }

    /** Sets whether an operation waits for free space when the reserve is used up. Otherwise, the operation fails. */
    public void waitForSpace(boolean value) {
        waits = value;
    }

    /** Returns whether an operation is waiting for free space. */
    public boolean isWaitingForSpace() {
        return waiting;
    }

    @Override
    public boolean isHanging() {
        return activity.isHanging();
    }

    private <T> T repeatable(Attempt<T> attempt) throws IOException {
        boolean waited = false;
        activity.begin();
        try {
            while (true) {
                try {
                    return attempt.run();
                } catch (IOException e) {
                    if (!reserve.isShortage(e)) {
                        throw e;
                    }
                    if (!reserve.release(RELEASE_BYTES, keptBytes)) {
                        if (!waits || Thread.currentThread().isInterrupted()) {
                            throw e;
                        }
                        waited = true;
                        waiting = true;
                        LockSupport.parkNanos(this, Backoff.QUICK.firstNanos());
                    }
                }
            }
        } finally {
            if (waited) {
                waiting = false;
            }
            activity.end();
        }
    }

    private void once(Action action) throws IOException {
        activity.begin();
        try {
            action.run();
        } finally {
            activity.end();
        }
    }

    @Override
    public void createDirectories(Path directory) throws IOException {
        repeatable(() -> {
            files.createDirectories(directory);
            return directory;
        });
    }

    @Override
    public List<String> list(Path directory) throws IOException {
        return files.list(directory);
    }

    @Override
    public NodeFile openForWriting(Path file) throws IOException {
        return new WatchedFile(repeatable(() -> files.openForWriting(file)));
    }

    @Override
    public NodeFile openForReading(Path file) throws IOException {
        return files.openForReading(file);
    }

    @Override
    public void delete(Path file) throws IOException {
        once(() -> files.delete(file));
    }

    @Override
    public void move(Path file, Path target) throws IOException {
        repeatable(() -> {
            files.move(file, target);
            return target;
        });
    }

    @Override
    public boolean exists(Path path) throws IOException {
        return files.exists(path);
    }

    @Override
    public void forceDirectory(Path directory) throws IOException {
        once(() -> files.forceDirectory(directory));
    }

    private final class WatchedFile implements NodeFile {
        private final NodeFile file;

        WatchedFile(NodeFile file) {
            this.file = file;
        }

        @Override
        public int read(ByteBuffer target, long position) throws IOException {
            return file.read(target, position);
        }

        @Override
        public int write(ByteBuffer source, long position) throws IOException {
            int start = source.position();
            return repeatable(() -> file.write(source.position(start), position));
        }

        @Override
        public void force(boolean metadata) throws IOException {
            // An OutOfMemoryError here would count as a failed sync, so this method allocates no lambda.
            activity.begin();
            try {
                file.force(metadata);
            } finally {
                activity.end();
            }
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
