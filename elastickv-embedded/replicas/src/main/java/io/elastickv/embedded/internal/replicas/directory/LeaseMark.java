package io.elastickv.embedded.internal.replicas.directory;

import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.files.NodeFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/**
 * Records in the file {@value #FILE} that the node was started with read leases (ADR 0088). A restart forgets the
 * leases that the node has granted, so a start that finds the file waits until those leases have ended.
 */
public final class LeaseMark {
    static final String FILE = "leases";

    /** The longest lease that any release grants. A longer lease would be safe only once no node can be downgraded. */
    public static final long LONGEST_LEASE_NANOS = 300_000_000L;

    private LeaseMark() {}

    /**
     * Waits {@code longestNanos} if the file exists, and then creates or deletes the file. Call this method after
     * locking the data directory and before the node joins the cluster.
     *
     * @param leases whether the node may grant leases in this run
     * @throws IllegalStateException if the wait is interrupted, or if the file cannot be created or deleted
     */
    static void settle(Environment environment, Path directory, NodeFiles files, boolean leases, long longestNanos) {
        Path file = directory.resolve(FILE);
        try {
            boolean marked = files.exists(file);
            if (marked) {
                environment.sleep(TimeUnit.NANOSECONDS.toMillis(longestNanos));
            }
            if (marked == leases) {
                return;
            }
            if (leases) {
                files.openForWriting(file).close();
            } else {
                files.delete(file);
            }
            files.forceDirectory(directory);
        } catch (IOException e) {
            throw new IllegalStateException("file " + file + ": cannot be created or deleted (" + e + ")", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(
                    "dataDirectory = " + directory + ": the thread was interrupted while waiting for leases to expire",
                    e);
        }
    }
}
