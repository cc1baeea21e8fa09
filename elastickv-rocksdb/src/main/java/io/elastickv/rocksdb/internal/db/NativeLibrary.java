package io.elastickv.rocksdb.internal.db;

import io.elastickv.embedded.internal.files.FileTrees;
import io.elastickv.embedded.internal.storage.engine.StorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.rocksdb.NativeLibraryLoader;
import org.rocksdb.RocksDB;
import org.rocksdb.util.Environment;

/** Loads RocksDB's native library, and explains why that fails. */
public final class NativeLibrary {
    /** The release with which this module is tested. Other releases differ in their API and in the files they read. */
    private static final String VERSION = "11.14.";

    /** Applications and servers may still provide the release that Elastickv 0.5.0 required. */
    private static final String EARLIER_VERSION = "11.8.";

    private static final String DIRECTORY_VARIABLE = "ROCKSDB_SHAREDLIB_DIR";
    private static final String PREFIX = "The disk storage cannot be used: ";
    private static boolean loaded;

    private NativeLibrary() {}

    /**
     * Loads the library unless it is loaded already.
     *
     * @throws StorageException if the library cannot be loaded
     */
    public static synchronized void load() {
        if (loaded) {
            return;
        }
        // RocksDB runs a program to detect musl. The JDK's thread that waits for the program inherits the context class
        // loader, and would keep the application in memory for another minute.
        Thread thread = Thread.currentThread();
        ClassLoader loader = thread.getContextClassLoader();
        thread.setContextClassLoader(ClassLoader.getSystemClassLoader());
        try {
            checkPlatform();
            extractAndLoad();
            String found = String.valueOf(RocksDB.rocksdbVersion());
            if (!found.startsWith(VERSION) && !found.startsWith(EARLIER_VERSION)) {
                throw new StorageException(PREFIX + "the application has RocksDB " + found
                        + ". Set the version of org.rocksdb:rocksdbjni to " + VERSION + "x in your build.");
            }
        } catch (LinkageError e) {
            throw new StorageException(PREFIX + "org.rocksdb:rocksdbjni " + VERSION + "x is not on the class path.", e);
        } finally {
            thread.setContextClassLoader(loader);
        }
        loaded = true;
    }

    private static void checkPlatform() {
        String architecture = System.getProperty("os.arch");
        boolean supported;
        try {
            // On Linux, RocksDB takes every processor that it does not know for an x86.
            supported = architecture.matches("amd64|x86_64|x86|i[3-6]86|aarch64|ppc64le|s390x|riscv64")
                    && RocksDB.class.getResource("/" + Environment.getJniLibraryFileName("rocksdb")) != null;
        } catch (UnsupportedOperationException e) {
            supported = false;
        }
        if (!supported) {
            throw new StorageException(PREFIX + "RocksDB has no native library for " + System.getProperty("os.name")
                    + " on " + architecture
                    + ". Use Linux, macOS or Windows on a supported processor, or choose another storage.");
        }
    }

    private static void extractAndLoad() {
        String parent =
                Objects.requireNonNullElse(System.getenv(DIRECTORY_VARIABLE), System.getProperty("java.io.tmpdir"));
        try {
            Path directory = Files.createTempDirectory(Path.of(parent), "elastickv-rocksdb");
            try {
                NativeLibraryLoader.getInstance().loadLibrary(directory.toString());
                RocksDB.loadLibrary();
            } finally {
                FileTrees.deleteQuietly(directory); // Otherwise every killed process would leave a copy behind.
            }
        } catch (IOException | RuntimeException | UnsatisfiedLinkError e) {
            throw new StorageException(describeFailure(parent, e), e);
        }
    }

    static String describeFailure(String directory, Throwable failure) {
        if (failure.toString().contains("libstdc++")) {
            return PREFIX + "RocksDB needs the system's C++ library (" + failure + "). Install or update the package"
                    + " libstdc++ on Alpine, or libstdc++6 on Debian and Ubuntu.";
        }
        return PREFIX + "RocksDB's native library cannot be loaded from the temporary directory " + directory + " ("
                + failure + "). The directory must be writable and must allow executing files, so it must not be"
                + " mounted with noexec. Set the environment variable " + DIRECTORY_VARIABLE + " to such a directory.";
    }
}
