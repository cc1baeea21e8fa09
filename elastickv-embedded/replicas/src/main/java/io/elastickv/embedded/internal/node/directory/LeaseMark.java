package io.elastickv.embedded.internal.node.directory;

import io.elastickv.embedded.internal.common.Environment;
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
 * <p>A node that is restarted with leader leases turned off must still honor the leases from its previous run. Its
 * replicas would not do so by themselves, because replicas wait before voting after a start only if leases are on. A
 * node with leases on therefore leaves a marker file in its data directory. If the node later starts with leases off
 * and finds the file, it delays its startup until the old leases have expired.
 */
public final class LeaseMark {

    static final String FILE = "leases";

    private static final Logger LOG = LoggerFactory.getLogger(LeaseMark.class);

    /**
     * The longest possible leader lease under any settings. During a lease, a replica has promised its leader not to
     * vote for another candidate.
     *
     * <p>Do not simply raise this constant in a future release. A restarted node of this release waits only 300 ms for
     * earlier leader leases to expire before it votes. So a node that granted a longer lease and was then restarted
     * with this release could vote while that lease is still valid. Longer leases are safe only once all nodes know the
     * higher limit.
     */
    public static final long LONGEST_LEASE_NANOS = 300_000_000L;

    private LeaseMark() {}

    /**
     * Creates or deletes the marker file, which records that the node was started with leader leases. Call this method
     * after locking the data directory and before the node joins the cluster.
     *
     * <p>If the node is starting with leader leases on ({@code leases} is true), this method creates a marker file to
     * record that. If the node is starting with leases off and the file exists, the previous run used leases, and some
     * may still be valid. This method then waits {@code longestNanos} for those leases to expire, and deletes the file.
     *
     * @throws IllegalStateException if the wait is interrupted, or if the file cannot be created or deleted
     */
    static void settle(Environment environment, Path directory, NodeFiles files, boolean leases, long longestNanos) {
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
                environment.sleep(TimeUnit.NANOSECONDS.toMillis(longestNanos));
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
