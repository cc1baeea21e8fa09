package io.elastickv.embedded.internal.node.directory;

import io.elastickv.embedded.internal.files.NodeFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Uses the marker file {@value #FILE} to record that the node was started with leader leases (ADR 0022).
 *
 * <p>With leader leases, a replica promises its leader not to vote for another candidate for a short time. The promise
 * may still be valid after the node restarts. If leases are still enabled after the restart, the replicas themselves
 * refuse to vote for long enough. If leases have been disabled, the replicas do not, so the node must wait at startup
 * until every possible promise has expired. The marker file tells the node that this wait is needed.
 */
public final class LeaseMark {

    static final String FILE = "leases";

    private static final Logger LOG = LoggerFactory.getLogger(LeaseMark.class);

    /**
     * The longest time, under any settings, for which a replica may promise its leader not to vote for another
     * candidate. A restarted node assumes that every promise from before its restart expires within this time. A later
     * library version must therefore not make longer promises until all nodes know the longer limit.
     */
    public static final long LONGEST_LEASE_NANOS = 300_000_000L;

    private LeaseMark() {}

    /**
     * Creates or deletes the marker file, which records that the node was started with leader leases. The file is
     * created if {@code leases} is true, and deleted otherwise. Before deleting an existing file, this method blocks
     * for {@code longestNanos}, so that the leases from before the restart expire. Call this method after locking the
     * data directory and before the node joins the cluster.
     *
     * @throws IllegalStateException if the wait is interrupted, or if the file cannot be created or deleted
     */
    static void settle(Path directory, NodeFiles files, boolean leases, long longestNanos) {
        Path file = directory.resolve(FILE);
        try {
            if (files.exists(file) == leases) {
                return;
            }
            if (leases) {
                files.openForWriting(file).close();
            } else {
                LOG.info(
                        "dataDirectory = {}: the node last ran with leaseReads;"
                                + " waiting until all leader leases have expired",
                        directory);
                TimeUnit.NANOSECONDS.sleep(longestNanos);
                files.delete(file);
            }
            files.forceDirectory(directory);
        } catch (IOException e) {
            throw new IllegalStateException("file " + file + ": cannot be created or deleted (" + e + ")", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(
                    "dataDirectory = " + directory
                            + ": the thread was interrupted while waiting for leader leases to expire",
                    e);
        }
    }
}
