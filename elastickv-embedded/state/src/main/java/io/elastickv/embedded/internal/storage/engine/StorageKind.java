package io.elastickv.embedded.internal.storage.engine;

import io.elastickv.embedded.internal.storage.checkpoint.CheckpointFile;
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

    /** Returns the JVM flags for {@link #OFF_HEAP} in the given Java version, including flags that silence warnings. */
    public static String requiredFlags(int featureVersion) {
        return featureVersion >= 23
                ? FLAGS + NEWER_FLAGS
                : featureVersion == 22 ? FLAGS + " --enable-native-access=ALL-UNNAMED" : FLAGS;
    }

    /**
     * Checks that the engine works in this JVM, and warms the engine up. The first call takes about a second.
     *
     * @throws StorageException if the engine does not work; the message lists the missing flags
     */
    public void checkStart() {
        if (this == HEAP) {
            return;
        }
        checkModule("java.compiler"); // Chronicle needs this module's interfaces, but compiles nothing.
        checkModule("jdk.unsupported");
        checkOpen("java.lang.reflect", "java.lang");
        try {
            ChronicleStart.runOnTemporaryThread(this::useBucket);
        } catch (RuntimeException | LinkageError | AssertionError e) {
            throw new StorageException(message("Chronicle Map does not start in this JVM"), e);
        }
    }

    private void useBucket() {
        Bucket bucket = newBucket(StorageOptions.DEFAULTS, null);
        byte[] probe = {1};
        bucket.put(probe, probe, 1, 0);
        bucket.get(probe);
        bucket.close();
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
