package io.elastickv.embedded;

/** Lets a build run the shared tests on another storage, which the property {@code elastickv.test.storage} names. */
public final class TestStorage {
    private TestStorage() {}

    /** Returns the storage that replaces the storage that a test has chosen. */
    public static StorageEngine or(StorageEngine chosen) {
        return StorageEngine.valueOf(System.getProperty("elastickv.test.storage", chosen.name()));
    }

    /** Returns whether the tests run on the disk storage. */
    public static boolean isDisk() {
        return or(StorageEngine.HEAP) == StorageEngine.DISK;
    }

    /** Returns the suffix of the checkpoint files that hold or describe the entries. */
    public static String entriesSuffix() {
        return isDisk() ? ".database" : ".bucket";
    }
}
