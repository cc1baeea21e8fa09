package io.elastickv.api;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;
import java.util.Objects;

/**
 * An immutable sequence of bytes. The store uses this type for all keys and values. Instances are thread-safe and are
 * ordered lexicographically, with bytes compared as unsigned numbers.
 *
 * <pre>{@code
 * Bytes key = Bytes.utf8("user:17");
 * Bytes value = Bytes.copyOf(new byte[] {1, 2, 3});
 * String text = key.toUtf8();
 * }</pre>
 *
 * <p>{@link #copyOf(byte[])} and {@link #toByteArray()} copy the array. Code that never modifies the array can avoid
 * the copies with {@link UnsafeBytes}.
 */
public final class Bytes implements Comparable<Bytes> {

    private static final Bytes EMPTY = new Bytes(new byte[0]);

    final byte[] array;
    private int hash;

    Bytes(byte[] array) {
        this.array = array;
    }

    /**
     * Returns the empty sequence, which is valid as a value but not as a key.
     *
     * @return the sequence of length 0
     */
    public static Bytes empty() {
        return EMPTY;
    }

    /**
     * Encodes a string as UTF-8.
     *
     * @param text the string to encode
     * @return the encoded bytes
     */
    public static Bytes utf8(String text) {
        return new Bytes(text.getBytes(UTF_8));
    }

    /**
     * Creates a sequence from a copy of an array.
     *
     * @param bytes the array to copy
     * @return a sequence with the contents of the array
     */
    public static Bytes copyOf(byte[] bytes) {
        return new Bytes(bytes.clone());
    }

    /**
     * Creates a sequence from a copy of part of an array.
     *
     * @param bytes the array to copy from
     * @param offset the index of the first byte to copy
     * @param length the number of bytes to copy
     * @return a sequence with the contents of the range
     * @throws IndexOutOfBoundsException if the range is not within the array
     */
    public static Bytes copyOf(byte[] bytes, int offset, int length) {
        Objects.checkFromIndexSize(offset, length, bytes.length);
        return new Bytes(Arrays.copyOfRange(bytes, offset, offset + length));
    }

    /**
     * Returns the length of this sequence.
     *
     * @return the number of bytes
     */
    public int length() {
        return array.length;
    }

    /**
     * Returns whether this sequence is empty.
     *
     * @return {@code true} if the length is 0
     */
    public boolean isEmpty() {
        return array.length == 0;
    }

    /**
     * Returns the byte at an index.
     *
     * @param index the zero-based index
     * @return the byte at that index
     * @throws IndexOutOfBoundsException if {@code index} is negative or not less than {@link #length()}
     */
    public byte byteAt(int index) {
        return array[index];
    }

    /**
     * Copies this sequence into a new array.
     *
     * @return an array that the caller may modify
     */
    public byte[] toByteArray() {
        return array.clone();
    }

    /**
     * Decodes this sequence as UTF-8. Malformed input is replaced with the Unicode replacement character.
     *
     * @return the decoded string
     */
    public String toUtf8() {
        return new String(array, UTF_8);
    }

    @Override
    public int compareTo(Bytes other) {
        return Arrays.compareUnsigned(array, other.array);
    }

    @Override
    public boolean equals(Object other) {
        return this == other || (other instanceof Bytes bytes && Arrays.equals(array, bytes.array));
    }

    @Override
    public int hashCode() {
        int h = hash;
        if (h == 0) {
            h = Arrays.hashCode(array);
            hash = h;
        }
        return h;
    }

    /**
     * Returns a description that contains only the length, so that keys and values do not end up in logs. Use
     * {@link #toUtf8()} to get the contents.
     *
     * @return a string such as {@code Bytes[5]}
     */
    @Override
    public String toString() {
        return "Bytes[" + array.length + "]";
    }
}
