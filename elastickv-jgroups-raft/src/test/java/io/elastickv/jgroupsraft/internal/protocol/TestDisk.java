package io.elastickv.jgroupsraft.internal.protocol;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.nio.file.Path;
import org.jgroups.protocols.raft.Log;

/** The disk of one node, which outlives the node's restarts and on which a test can cause faults. */
interface TestDisk {

    static TestDisk of(Variant variant, Path directory) {
        return variant == Variant.STOCK ? new StockDisk(directory) : new SafeDisk(directory.hashCode() | 1);
    }

    /** Opens the log. The caller closes the log before opening it again. */
    Log open() throws Exception;

    /** Makes writes of entries fail with "No space left on device" until {@link #repair} is called. */
    void fill() throws Exception;

    /** Makes reads of entries fail with an I/O error until {@link #repair} is called. */
    void failReads() throws Exception;

    void repair() throws Exception;

    /** Closes the log and discards everything that was not synced. */
    void cutPower() throws Exception;

    /**
     * Truncates the open log, but lets the process die at one of the steps of the truncation.
     *
     * @return false if the truncation has fewer steps than {@code step}, and has therefore completed
     */
    boolean crashWhileTruncating(long index, int step) throws Exception;

    /** Replaces the content of the closed file that contains {@code command}. */
    void damage(String command, Damage damage) throws Exception;

    /** A change to the content of a file. */
    interface Damage {
        /** Returns the new content, given the old content and the offset of the command. */
        byte[] apply(byte[] content, int offset);
    }

    /** Returns the offset of a command in a file, or -1. */
    static int offsetOf(String command, byte[] content) {
        return new String(content, ISO_8859_1).indexOf(command);
    }
}
