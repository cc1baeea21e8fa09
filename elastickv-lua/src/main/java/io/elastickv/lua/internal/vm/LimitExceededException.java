package io.elastickv.lua.internal.vm;

/** Ends a run that has reached a time or memory limit. Lua code cannot catch this exception. */
public final class LimitExceededException extends RuntimeException {

    /** The limits that a run can reach. */
    public enum Limit {
        TIME,
        MEMORY,
        SHARED_MEMORY
    }

    private final Limit limit;

    LimitExceededException(Limit limit) {
        super(limit.name(), null, false, false);
        this.limit = limit;
    }

    /** Returns the limit that the run has reached. */
    public Limit limit() {
        return limit;
    }
}
