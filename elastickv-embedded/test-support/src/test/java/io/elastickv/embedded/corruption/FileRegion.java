package io.elastickv.embedded.corruption;

import java.nio.file.Path;

/**
 * A range of bytes in a file that has a single meaning, such as a header field.
 *
 * @param kind the type of the file
 * @param region the meaning of the bytes
 * @param file the file
 * @param offset the position of the first byte
 * @param length the number of bytes; may be 0 for an empty file
 */
public record FileRegion(String kind, String region, Path file, long offset, long length) {

    /** Returns the file type and the region, as shown in the outcome table. */
    public String name() {
        return kind + ": " + region;
    }
}
