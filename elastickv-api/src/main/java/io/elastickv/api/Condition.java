package io.elastickv.api;

import java.time.Instant;
import java.util.Optional;

/** What must be true of a key for a write to take effect. Immutable. */
public sealed interface Condition {

    /** Always true. */
    record Always() implements Condition {}

    /** The key does not exist. */
    record Absent() implements Condition {}

    /** The key exists. */
    record Present() implements Condition {}

    /**
     * The key exists with this version.
     *
     * @param version see {@link VersionedValue#version()}
     */
    record VersionIs(long version) implements Condition {}

    /**
     * The key exists with this value.
     *
     * @param value compared byte by byte
     */
    record ValueIs(Bytes value) implements Condition {}

    /**
     * The key exists with this version and expires at this time: neither value nor expiry has changed.
     *
     * @param version see {@link VersionedValue#version()}
     * @param expiresAt see {@link VersionedValue#expiresAt()}
     */
    record Unchanged(long version, Optional<Instant> expiresAt) implements Condition {}

    /** Always true. */
    static Condition always() {
        return Conditions.ALWAYS;
    }

    /** The key does not exist. */
    static Condition absent() {
        return Conditions.ABSENT;
    }

    /** The key exists. */
    static Condition present() {
        return Conditions.PRESENT;
    }

    /** The key exists with this version. */
    static Condition versionIs(long version) {
        return new VersionIs(version);
    }

    /**
     * The key exists with the value and the expiry that were seen. A change of the expiry alone leaves the version as
     * it is.
     */
    static Condition unchanged(VersionedValue seen) {
        return new Unchanged(seen.version(), seen.expiresAt());
    }

    /** As {@link #unchanged(VersionedValue)}. */
    static Condition unchanged(KeyInfo seen) {
        return new Unchanged(seen.version(), seen.expiresAt());
    }

    /** The key exists with this value. */
    static Condition valueIs(Bytes value) {
        return new ValueIs(value);
    }
}
