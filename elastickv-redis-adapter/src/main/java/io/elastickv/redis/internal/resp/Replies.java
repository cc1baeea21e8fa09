package io.elastickv.redis.internal.resp;

import java.util.List;

/** Constant replies. */
public final class Replies {

    /** {@code +OK}. */
    public static final Reply OK = new Reply.Simple("OK");
    /** {@code +PONG}. */
    public static final Reply PONG = new Reply.Simple("PONG");
    /** {@code +QUEUED}. */
    public static final Reply QUEUED = new Reply.Simple("QUEUED");
    /** The integer 0. */
    public static final Reply ZERO = new Reply.Int(0);
    /** The integer 1. */
    public static final Reply ONE = new Reply.Int(1);
    /** A missing value, written as a null bulk string in RESP2. */
    public static final Reply NULL = new Reply.Null(false);
    /** A missing array, written as a null array in RESP2. */
    public static final Reply NULL_ARRAY = new Reply.Null(true);
    /** An empty array. */
    public static final Reply EMPTY_ARRAY = new Reply.Array(List.of());
    /** A placeholder that sends no bytes to the client. */
    public static final Reply NONE = new Reply.Nothing();

    private Replies() {}
}
