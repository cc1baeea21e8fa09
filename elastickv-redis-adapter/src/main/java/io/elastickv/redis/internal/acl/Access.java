package io.elastickv.redis.internal.acl;

/** The kind of access to a key's value that a command requires or that a key pattern grants. */
public enum Access {
    /**
     * The command neither reads nor writes the key's value. Examples are {@code EXISTS} and {@code STRLEN}. To run such
     * a command, the user needs any key pattern that matches the key. It does not matter whether the pattern grants
     * read or write access.
     */
    NONE,
    /** The value is revealed to the client. */
    READ,
    /** The value is set, modified or removed. */
    WRITE,
    /** Both read and write access. */
    READ_WRITE;

    /** Returns the constant for the given combination of read and write access. */
    public static Access of(boolean read, boolean write) {
        if (read) {
            return write ? READ_WRITE : READ;
        }
        return write ? WRITE : NONE;
    }

    boolean covers(Access needed) {
        return this == needed || this == READ_WRITE || needed == NONE;
    }

    Access plus(Access other) {
        return of(covers(READ) || other.covers(READ), covers(WRITE) || other.covers(WRITE));
    }
}
