package io.elastickv.embedded.internal.common;

import java.util.List;

/**
 * The cluster's active version, as this node knows it: which commands, records and messages may be used. While nodes
 * are updated one after the other that is what the oldest of them understands; once all run a later version, the
 * catalog says so, and it never goes back (ADR 0018). Thread-safe.
 */
public final class ClusterVersion {
    /** What the first released version understands. */
    public static final int FIRST = 1;

    /** What came after the first released version. */
    public static final int SECOND = 2;

    /** The release that brought each version, from {@link #FIRST} on. */
    private static final List<String> RELEASES = List.of("the first release", "0.1");

    /** What this library understands. */
    public static final int CURRENT = RELEASES.size();

    private volatile int version = FIRST;

    /** A version as messages name it. */
    public static String describe(int version) {
        String number = "cluster version " + version;
        return version < FIRST || version > CURRENT ? number : RELEASES.get(version - FIRST) + " (" + number + ")";
    }

    public int active() {
        return version;
    }

    /** Whether all members understand what came with {@code wanted}. */
    public boolean isAtLeast(int wanted) {
        return version >= wanted;
    }

    /** Notes what the catalog says; an older one changes nothing. */
    public synchronized void raise(int said) {
        version = Math.max(version, said);
    }
}
