package io.elastickv.embedded.internal.files;

import io.elastickv.embedded.internal.common.Backoff;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes file operations wait for a free file descriptor instead of failing. Thread-safe.
 *
 * <p>The node shares the process's file descriptors with the application. A shortage of descriptors therefore does not
 * indicate a disk problem, and usually ends by itself. Retrying is safe, because a failed attempt to open a file
 * changes nothing.
 */
public final class WaitingFiles implements NodeFiles {
    private static final Logger LOG = LoggerFactory.getLogger(WaitingFiles.class);

    private interface Attempt<T> {
        T run() throws IOException;
    }

    private final NodeFiles files;
    private final String node;
    private final AtomicInteger waitingThreads = new AtomicInteger();
    private volatile boolean enabled;
    private volatile Runnable shortageListener = () -> {};

    /**
     * Wraps {@code files}. Waiting is initially off, so a shortage of file descriptors causes an exception until
     * {@link #setEnabled} is called.
     */
    public WaitingFiles(NodeFiles files, String node) {
        this.files = files;
        this.node = node;
        // This call serves only to load FileErrors in advance. Loading a class can itself need a file descriptor, so it
        // could fail during a shortage.
        FileErrors.isDescriptorShortage(new IOException());
    }

    /** Turns waiting on or off. Turning it off releases the waiting threads with the original error. */
    public void setEnabled(boolean value) {
        enabled = value;
    }

    /**
     * Sets the listener that is notified when a shortage of file descriptors begins. The first thread that has to wait
     * calls the listener, which must not block.
     */
    public void onShortage(Runnable listener) {
        shortageListener = listener;
    }

    @Override
    public boolean isWaitingForDescriptor() {
        return waitingThreads.get() > 0;
    }

    @Override
    public boolean isHanging() {
        return files.isHanging();
    }

    private <T> T retrying(Path path, Attempt<T> attempt) throws IOException {
        boolean waiting = false;
        try {
            while (true) {
                try {
                    return attempt.run();
                } catch (IOException e) {
                    if (!enabled || Thread.currentThread().isInterrupted() || !FileErrors.isDescriptorShortage(e)) {
                        throw e;
                    }
                    if (!waiting) {
                        waiting = true;
                        beginWaiting(path);
                    }
                    LockSupport.parkNanos(this, Backoff.QUICK.firstNanos());
                }
            }
        } finally {
            if (waiting && waitingThreads.decrementAndGet() == 0 && enabled) {
                LOG.info("node {} is no longer waiting for a file descriptor", node);
            }
        }
    }

    private void beginWaiting(Path path) {
        if (waitingThreads.getAndIncrement() == 0) {
            LOG.warn(
                    "node {} cannot open {} and refuses writes for now. {}. Once the file can be opened,"
                            + " the node recovers without a restart.",
                    node,
                    path,
                    FileErrors.DESCRIPTOR_ADVICE);
            shortageListener.run();
        }
    }

    @Override
    public void createDirectories(Path directory) throws IOException {
        Path parent = directory.toAbsolutePath().getParent();
        if (parent != null && !files.exists(parent)) {
            createDirectories(parent);
        }
        try {
            files.createDirectories(directory);
        } catch (IOException e) {
            if (parent == null || !files.exists(directory) || !FileErrors.isDescriptorShortage(e)) {
                throw e;
            }
            // The directory was created, but no file descriptor was available to sync its parent. Repeat only the sync.
            forceDirectory(parent);
        }
    }

    @Override
    public List<String> list(Path directory) throws IOException {
        return retrying(directory, () -> files.list(directory));
    }

    @Override
    public NodeFile openForWriting(Path file) throws IOException {
        return retrying(file, () -> files.openForWriting(file));
    }

    @Override
    public NodeFile openForReading(Path file) throws IOException {
        return retrying(file, () -> files.openForReading(file));
    }

    @Override
    public void forceDirectory(Path directory) throws IOException {
        retrying(directory, () -> {
            files.forceDirectory(directory);
            return directory;
        });
    }

    @Override
    public void delete(Path file) throws IOException {
        files.delete(file);
    }

    @Override
    public void move(Path file, Path target) throws IOException {
        files.move(file, target);
    }

    @Override
    public boolean exists(Path path) throws IOException {
        return files.exists(path);
    }
}
