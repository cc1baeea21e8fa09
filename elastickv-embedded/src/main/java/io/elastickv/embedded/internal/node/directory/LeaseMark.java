package io.elastickv.embedded.internal.node.directory;

import io.elastickv.embedded.internal.files.NodeFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Remembers, by the file {@value #FILE} in the node's directory, that the node was started with leases (ADR 0022): its
 * replicas may have promised their leaders to elect nobody else for a while. With leases a replica keeps to that after
 * a restart by itself; the first start without them has to wait until all that may have been promised is over.
 */
public final class LeaseMark {

    static final String FILE = "leases";

    private static final Logger LOG = LoggerFactory.getLogger(LeaseMark.class);

    /**
     * For how long a node may be bound by what it has promised before a restart, whatever its settings were then. A
     * later version must not promise anything for longer before all nodes know.
     */
    public static final long LONGEST_LEASE_NANOS = 300_000_000L;

    private LeaseMark() {}

    /**
     * Before a node takes part; no other process has its directory any more. Blocks for a moment if need be.
     *
     * @throws IllegalStateException if that is interrupted, or the file cannot be made or deleted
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
                LOG.info("dataDirectory = {}: was used with leaseReads; waits until no lease can be left", directory);
                TimeUnit.NANOSECONDS.sleep(longestNanos);
                files.delete(file);
            }
            files.forceDirectory(directory);
        } catch (IOException e) {
            throw new IllegalStateException("file " + file + ": cannot be made or deleted (" + e + ")", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("dataDirectory = " + directory + ": interrupted", e);
        }
    }
}
