package io.elastickv.api;

/**
 * Specifies when {@link KeyValueStore#expire(Bytes, Expiry, ExpiryCondition)} changes the expiry of an existing key.
 */
public enum ExpiryCondition {
    /** Changes the expiry unconditionally. */
    ALWAYS,
    /** Changes the expiry only if the key has no expiry. */
    IF_NONE,
    /** Changes the expiry only if the key already has an expiry. */
    IF_ANY,
    /**
     * Changes the expiry only if the new time is later than the current expiry time. A key without an expiry is treated
     * as expiring infinitely late.
     */
    IF_LATER,
    /**
     * Changes the expiry only if the new time is earlier than the current expiry time. A key without an expiry is
     * treated as expiring infinitely late.
     */
    IF_EARLIER
}
