package io.elastickv.embedded.internal.node.directory;

import io.elastickv.embedded.internal.files.NodeFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Uses the marker file {@value #FILE} to record that the node was started with leader leases (ADR 0022). The replicas
 * of such a node may have promised their leaders not to vote for another candidate for a while. If leases are still
 * enabled after a restart, each replica keeps that promise by itself. The first start without leases must instead wait
 * until every possible promise has expired.
 */
public final class LeaseMark {

    static final String FILE = "leases";

    private static final Logger LOG = LoggerFactory.getLogger(LeaseMark.class);

    /**
     * The longest time for which a promise made before a restart can bind a node, under any settings. A later library
     * version must not make longer promises until all nodes know the longer limit.
     */
    public static final long LONGEST_LEASE_NANOS = 300_000_000L;

    private LeaseMark() {}

    /**
     * Creates or deletes the marker file to match the setting. Call this method after locking the directory and before
     * the node joins the cluster. Blocks for {@code longestNanos} if leases were just turned off.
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
