package io.elastickv.rocksdb.internal.db;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.rocksdb.Env;
import org.rocksdb.Priority;
import org.rocksdb.RocksDB;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stops RocksDB's threads for flushes and compactions after the last node has closed. Each class loader has its own
 * copy of the native library, so these threads would pile up when an application is redeployed. Opening a database
 * starts the threads again. Thread-safe.
 *
 * <p>The threads serve all databases of the library, and RocksDB offers no separate pools. Stopping the threads would
 * hang a database that the application has opened itself, so the threads keep running if there may be such a database.
 */
final class NativeThreads {

    private static final Logger LOG = LoggerFactory.getLogger(NativeThreads.class);
    private static final List<Priority> POOLS = List.of(Priority.LOW, Priority.HIGH);
    private static final Pattern LOCK_OF_A_NODE = Pattern.compile(".*/disk/[0-9a-f-]{36}/LOCK");

    private static int nodes;
    /** Whether a node, and not the application, has started the threads. */
    private static boolean owned;

    private NativeThreads() {}

    /** Adds a node, before the node opens a database. */
    static synchronized void acquire() {
        nodes++;
        owned |= POOLS.stream().allMatch(pool -> Env.getDefault().getBackgroundThreads(pool) == 0);
    }

    /** Removes a node, after all databases of the node have been closed. */
    static synchronized void release() {
        if (--nodes == 0 && owned && !mayHaveOtherUsers()) {
            POOLS.forEach(pool -> Env.getDefault().setBackgroundThreads(0, pool));
            owned = false;
        }
    }

    /** Looks for the file LOCK, which every database that needs the threads keeps open. Only Linux lists open files. */
    private static boolean mayHaveOtherUsers() {
        // The nodes of other applications use this copy of the library only if the server provides RocksDB.
        boolean shared = !Objects.equals(RocksDB.class.getClassLoader(), NativeThreads.class.getClassLoader());
        try (Stream<Path> descriptors = Files.list(Path.of("/proc/self/fd"))) {
            return descriptors
                    .map(NativeThreads::fileOf)
                    .anyMatch(file -> file.endsWith("/LOCK")
                            && (shared || !LOCK_OF_A_NODE.matcher(file).matches()));
        } catch (IOException | RuntimeException e) {
            LOG.debug("RocksDB's threads keep running, because the open files cannot be listed", e);
            return true;
        }
    }

    private static String fileOf(Path descriptor) {
        try {
            return Files.readSymbolicLink(descriptor).toString();
        } catch (IOException e) {
            return ""; // The file has been closed in the meantime.
        }
    }
}
