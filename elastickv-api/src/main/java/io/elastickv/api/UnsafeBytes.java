package io.elastickv.api;

/**
 * Converts between {@link Bytes} and arrays without copying, for performance-critical code such as protocol adapters.
 * Never modify an array that you have passed to this class or received from this class.
 */
public final class UnsafeBytes {

    private UnsafeBytes() {}

    /**
     * Wraps an array without copying. The result takes ownership of the array.
     *
     * @param array the array, which must not be modified afterwards
     * @return a sequence backed by the array
     */
    public static Bytes wrap(byte[] array) {
        return new Bytes(array);
    }

    /**
     * Returns the array that backs a sequence, without copying.
     *
     * @param bytes the sequence
     * @return the backing array, which must not be modified
     */
    public static byte[] array(Bytes bytes) {
        return bytes.array;
    }
}
