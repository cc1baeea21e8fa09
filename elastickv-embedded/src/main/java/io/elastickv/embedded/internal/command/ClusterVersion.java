package io.elastickv.embedded.internal.command;

/**
 * Which commands, records and messages may be used: those that every member of the cluster understands. While nodes are
 * updated one after the other that is what the oldest of them knows; once all run a later version, the catalog says so,
 * and it never goes back. Each node follows the catalog, so a node that hears of it late does without what is new for a
 * moment longer. Thread-safe.
 */
public final class ClusterVersion {

    /** What the first released version understands. */
    public static final int FIRST = 1;

    /** What came after the first released version. */
    public static final int SECOND = 2;

    /** What this library understands. */
    public static final int CURRENT = SECOND;

    private volatile int version = FIRST;

    /** Whether all members understand what came with {@code wanted}. */
    public boolean isAtLeast(int wanted) {
        return version >= wanted;
    }

    /** Notes what the catalog says; an older one changes nothing. */
    public synchronized void raise(int said) {
        version = Math.max(version, said);
    }
}
