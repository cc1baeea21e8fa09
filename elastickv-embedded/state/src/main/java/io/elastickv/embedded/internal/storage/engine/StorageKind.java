package io.elastickv.embedded.internal.storage.engine;

import io.elastickv.embedded.internal.storage.checkpoint.CheckpointFile;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.Properties;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The kind of memory in which a replica stores its entries. */
public enum StorageKind {
    /** Stores entries in Chronicle Map, where the garbage collector does not see them. Needs JVM flags. */
    OFF_HEAP,
    /** Stores entries as Java objects. Needs no JVM flags, but uses more memory and garbage collection time. */
    HEAP;

    private static final String FLAGS =
            "--add-opens=java.base/java.lang.reflect=ALL-UNNAMED" + " --add-opens=java.base/java.lang=ALL-UNNAMED";

    private static final String NEWER_FLAGS =
            " --sun-misc-unsafe-memory-access=allow --enable-native-access=ALL-UNNAMED";

    /** The version of Chronicle Map that this library is built and tested with. */
    static final String CHRONICLE_VERSION = "2026.1";

    private static volatile boolean probed;

    /** Returns the JVM flags for {@link #OFF_HEAP} in the given Java version, including flags that silence warnings. */
    public static String requiredFlags(int featureVersion) {
        return featureVersion >= 23
                ? FLAGS + NEWER_FLAGS
                : featureVersion == 22 ? FLAGS + " --enable-native-access=ALL-UNNAMED" : FLAGS;
    }

    /**
     * Checks that the engine works in this JVM, and warms the engine up. The first call takes about a second.
     *
     * @throws StorageException if the engine does not work; the message names the missing flags or the libraries
     */
    public void checkStart() {
        if (this == HEAP || probed) {
            return;
        }
        checkModule("java.compiler"); // Chronicle needs this module's interfaces, but compiles nothing.
        checkModule("jdk.unsupported");
        checkOpen("java.lang.reflect", "java.lang");
        try {
            ChronicleStart.runOnTemporaryThread(this::probe);
            probed = true;
        } catch (RuntimeException | LinkageError | AssertionError e) {
            throw new StorageException(explain(e), e);
        }
    }

    private void probe() {
        ChronicleProbe.run();
        // Link the remaining calls to Chronicle, so that a missing method cannot stop a running node.
        Bucket bucket = newBucket(StorageOptions.DEFAULTS, null);
        try {
            byte[] probe = {1};
            bucket.put(probe, probe, 1, 0);
            var found = bucket.get(probe);
            if (found == null
                    || found.version() != 1
                    || !Arrays.equals(found.value(), probe)
                    || bucket.offHeapBytes() == 0) {
                throw new StorageException("a test entry was not stored correctly");
            }
            Page page = bucket.newPage();
            page.reallocate(0, 1);
            page.reallocate(1, 0);
        } finally {
            bucket.close();
        }
    }

    private static String explain(Throwable failure) {
        Throwable cause = failure;
        while (cause.getCause() != null) {
            cause = cause.getCause();
        }
        if ("deny".equals(System.getProperty("sun.misc.unsafe.memory.access"))) {
            return message("Chronicle Map does not start in this JVM, which denies access to sun.misc.Unsafe");
        }
        return "The off-heap storage cannot be used: Chronicle Map failed its check with " + cause
                + ". The class path has "
                + Stream.of("map", "core", "bytes", "wire", "algorithms")
                        .map(name -> library("chronicle-" + name))
                        .collect(Collectors.joining(", "))
                + ". Use net.openhft:chronicle-map " + CHRONICLE_VERSION
                + " with its dependencies, or choose the heap storage, StorageEngine.HEAP, which reads the same files.";
    }

    /** Returns the name and the version of one of Chronicle's libraries. */
    static String library(String artifact) {
        Properties pom = new Properties();
        try (InputStream in =
                StorageKind.class.getResourceAsStream("/META-INF/maven/net.openhft/" + artifact + "/pom.properties")) {
            if (in != null) {
                pom.load(in);
            }
        } catch (IOException e) {
            // The version only adds detail to the report of another failure.
        }
        return artifact + " " + pom.getProperty("version", "(no version found)");
    }

    /**
     * Creates an empty bucket.
     *
     * @param expected the checkpoint file that will be loaded into the bucket, which helps to choose the bucket's size;
     *     null if the future contents are unknown
     */
    public Bucket newBucket(StorageOptions options, @Nullable CheckpointFile expected) {
        return this == HEAP ? new HeapBucket() : new ChronicleBucket(options, expected);
    }

    private static void checkModule(String name) {
        if (ModuleLayer.boot().findModule(name).isEmpty()) {
            throw new StorageException("The off-heap storage cannot be used: this Java runtime lacks the module " + name
                    + ". Add it to the --add-modules of jlink, or choose the heap storage, StorageEngine.HEAP.");
        }
    }

    private static void checkOpen(String... packages) {
        for (String name : packages) {
            if (!Object.class.getModule().isOpen(name, StorageKind.class.getModule())) {
                throw new StorageException(message("this JVM does not open the package java.base/" + name));
            }
        }
    }

    private static String message(String problem) {
        int feature = Runtime.version().feature();
        return "The off-heap storage cannot be used: " + problem + ". Start the JVM (Java " + feature + ") with\n  "
                + requiredFlags(feature)
                + "\nor choose the heap storage, StorageEngine.HEAP, which needs no flags.";
    }
}
