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
 * <p>A node that restarts with leader leases enabled keeps its promises, because its replicas refuse to vote for a
 * while after the start. A node that restarts with leases disabled lacks this protection, and must instead wait at
 * startup until its promises have expired. The marker file tells that node that its previous run used leases.
 */
public final class LeaseMark {

    static final String FILE = "leases";

    private static final Logger LOG = LoggerFactory.getLogger(LeaseMark.class);

    /**
     * The longest possible leader lease under any settings. During a lease, a replica has promised its leader not to
     * vote for another candidate.
     *
     * <p>After a restart, a node honors its earlier leases only for this long. If a later release granted longer
     * leases, a restarted node of this release could vote too early. A later release may therefore use longer leases
     * only once all nodes know the higher limit.
     */
    public static final long LONGEST_LEASE_NANOS = 300_000_000L;

    private LeaseMark() {}

    /**
     * Creates or deletes the marker file, which records that the node was started with leader leases. Call this method
     * after locking the data directory and before the node joins the cluster.
     *
     * <p>If {@code leases} is true, the marker file is created. If {@code leases} is false and the file exists, this
     * method blocks for {@code longestNanos} and then deletes the file. The wait lets the leases from before the
     * restart expire.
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
