package io.elastickv.embedded.internal.shared;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.zip.CRC32C;

/** Computes checksums, and provides the digests that every Java platform has. */
public final class Hashes {

    private Hashes() {}

    public static int crc32c(byte[] bytes) {
        return crc32c(bytes, bytes.length);
    }

    /** Returns the checksum of the first {@code length} bytes. */
    public static int crc32c(byte[] bytes, int length) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, 0, length);
        return (int) crc.getValue();
    }

    /** Returns the checksum of a part of the buffer, whose position stays unchanged. Reuses {@code crc}. */
    public static int crc32c(CRC32C crc, ByteBuffer buffer, int from, int length) {
        crc.reset();
        crc.update(buffer.duplicate().limit(from + length).position(from));
        return (int) crc.getValue();
    }

    public static MessageDigest sha256() {
        return digest("SHA-256");
    }

    public static MessageDigest sha1() {
        return digest("SHA-1");
    }

    private static MessageDigest digest(String algorithm) {
        try {
            return MessageDigest.getInstance(algorithm);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("This JVM does not provide " + algorithm + ".", e);
        }
    }
}
