package io.elastickv.redis.internal.acl;

/** What a command does to a key's value, or what a pattern allows. */
public enum Access {
    /** Neither, as {@code EXISTS} and {@code STRLEN}: any pattern that matches will do. */
    NONE,
    /** The client learns of the value. */
    READ,
    /** The value is set, changed or removed. */
    WRITE,
    /** Both. */
    READ_WRITE;

    /** The one that stands for these two. */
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
