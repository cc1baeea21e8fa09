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
 * must be kept even if the replica's node restarts.
 *
 * <p>The marker file matters when leader leases are turned off during a restart. With leases on, replicas refuse to
 * vote for a while after each start, which lets earlier leases expire. With leases off, replicas may vote at once. So
 * if a node with leases off finds the marker file, it delays its startup until the earlier leases have expired.
 */
public final class LeaseMark {

    static final String FILE = "leases";

    private static final Logger LOG = LoggerFactory.getLogger(LeaseMark.class);

    /**
     * The longest possible leader lease under any settings. During a lease, a replica has promised its leader not to
     * vote for another candidate.
     *
     * <p>A future release must not simply raise the maximum lease duration. A restarted node of this release waits only
     * this long before voting, and could therefore break a longer lease. Longer leases are safe only once all nodes
     * know the higher limit.
     */
    public static final long LONGEST_LEASE_NANOS = 300_000_000L;

    private LeaseMark() {}

    /**
     * Creates or deletes the marker file, which records that the node was started with leader leases. Call this method
     * after locking the data directory and before the node joins the cluster.
     *
     * <p>If {@code leases} is true, this method creates the marker file. If {@code leases} is false, an existing marker
     * file means that leases from before the restart may still be valid. This method then waits {@code longestNanos}
     * for those leases to expire, and deletes the file.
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
