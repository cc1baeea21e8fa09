package io.elastickv.api;

import java.time.Instant;
import java.util.Optional;

/**
 * A condition that a key must meet for a write to take effect. Instances are immutable.
 *
 * <pre>{@code
 * Bytes key = Bytes.utf8("job:17");
 * boolean deleted = node.store().delete(key, Condition.valueIs(Bytes.utf8("done"))).applied();
 * }</pre>
 *
 * @see PutOptions#when
 * @see Batch.Builder#require(Bytes, Condition)
 */
public sealed interface Condition {

    /** A condition that always holds. */
    record Always() implements Condition {}

    /** A condition that holds if the key does not exist. */
    record Absent() implements Condition {}

    /** A condition that holds if the key exists. */
    record Present() implements Condition {}

    /**
     * A condition that holds if the key has the given version.
     *
     * @param version the expected {@linkplain VersionedValue#version() version}, or 0 if the key must not exist
     */
    record VersionIs(long version) implements Condition {}

    /**
     * A condition that holds if the key exists and has the given value.
     *
     * @param value the expected value, which is compared byte by byte
     */
    record ValueIs(Bytes value) implements Condition {}

    /**
     * A condition that holds if the key exists and has the given version and expiry time. In other words, neither the
     * value nor the expiry has changed.
     *
     * @param version the expected {@linkplain VersionedValue#version() version}
     * @param expiresAt the expected expiry time, or empty if the key must have no expiry
     */
    record Unchanged(long version, Optional<Instant> expiresAt) implements Condition {}

    /**
     * Returns a condition that always holds.
     *
     * @return the condition
     */
    static Condition always() {
        return Conditions.ALWAYS;
    }

    /**
     * Returns a condition that holds if the key does not exist.
     *
     * @return the condition
     */
    static Condition absent() {
        return Conditions.ABSENT;
    }

    /**
     * Returns a condition that holds if the key exists.
     *
     * @return the condition
     */
    static Condition present() {
        return Conditions.PRESENT;
    }

    /**
     * Returns a condition that holds if the key has the given version.
     *
     * @param version the expected {@linkplain VersionedValue#version() version}, or 0 if the key must not exist
     * @return the condition
     */
    static Condition versionIs(long version) {
        return new VersionIs(version);
    }

    /**
     * Returns a condition that holds if both the value and the expiry of the key are unchanged since the given read.
     * This condition is stricter than {@link #versionIs}. Changing only the expiry keeps the version, so
     * {@code versionIs} does not detect that change.
     *
     * @param seen the result of the earlier read
     * @return the condition
     */
    static Condition unchanged(VersionedValue seen) {
        return new Unchanged(seen.version(), seen.expiresAt());
    }

    /**
     * Returns a condition that holds if neither the value nor the expiry of the key has changed since its metadata was
     * read.
     *
     * @param seen the result of an earlier call to {@link KeyValueStore#metadata}
     * @return the condition
     */
    static Condition unchanged(KeyInfo seen) {
        return new Unchanged(seen.version(), seen.expiresAt());
    }

    /**
     * Returns a condition that holds if the key exists and has the given value.
     *
     * @param value the expected value
     * @return the condition
     */
    static Condition valueIs(Bytes value) {
        return new ValueIs(value);
    }
}
