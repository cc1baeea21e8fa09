package io.elastickv.embedded.internal.storage.engine;

import io.elastickv.embedded.internal.shared.Causes;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointFile;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** The kind of memory in which a replica stores its entries. */
public enum StorageKind {
    /** Stores entries in Chronicle Map, where the garbage collector does not see them. */
    OFF_HEAP,
    /** Stores entries as Java objects, which takes more memory and garbage collection time. */
    HEAP;

    private static final String ALLOW_UNSAFE = "--sun-misc-unsafe-memory-access=allow";

    private static volatile boolean probed;

    /**
     * Checks that the engine works in this JVM, and warms the engine up. The first call takes about a second.
     *
     * @throws StorageException if the engine does not work; the message names the cause
     */
    public void checkStart() {
        if (this == HEAP || probed) {
            return;
        }
        checkModule("java.compiler"); // Chronicle needs this module's interfaces, but compiles nothing.
        checkModule("jdk.unsupported");
        if ("deny".equals(System.getProperty("sun.misc.unsafe.memory.access"))) {
            throw new StorageException(
                    message("this JVM denies access to sun.misc.Unsafe", "Start the JVM with " + ALLOW_UNSAFE));
        }
        try {
            ChronicleStart.runOnTemporaryThread(this::probe);
            probed = true;
        } catch (RuntimeException | LinkageError | AssertionError e) {
            throw new StorageException(explain(e), e);
        }
    }

    private void probe() {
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
        Throwable cause = Causes.of(failure).getLast();
        return message(
                "Chronicle Map failed its check with " + cause,
                cause instanceof UnsupportedOperationException
                        ? "Start the JVM with " + ALLOW_UNSAFE
                        : "Check that the class path has the dependencies of elastickv-embedded");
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
            throw new StorageException(
                    message("this Java runtime lacks the module " + name, "Add it to the --add-modules of jlink"));
        }
    }

    private static String message(String problem, String remedy) {
        return "The off-heap storage cannot be used: " + problem + ". " + remedy
                + ", or use the heap storage, StorageEngine.HEAP.";
    }
}
