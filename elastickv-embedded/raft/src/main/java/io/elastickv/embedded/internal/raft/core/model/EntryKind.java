package io.elastickv.embedded.internal.raft.core.model;

/** The type of a log entry. The codes appear in messages and on disk, so their meaning must never change. */
public enum EntryKind {
    /** An empty entry that a leader appends at the start of its term (Ongaro, 6.4). */
    NOOP(0),
    /** A command for the state machine. */
    COMMAND(1),
    /** An encoded {@link Configuration}, which takes effect as soon as the entry is appended. */
    CONFIGURATION(2);

    private static final EntryKind[] BY_CODE = {NOOP, COMMAND, CONFIGURATION};

    private final byte code;

    EntryKind(int code) {
        this.code = (byte) code;
    }

    /** Returns the code that represents this kind in messages and on disk. */
    public byte code() {
        return code;
    }

    /**
     * Returns the kind that has the given code.
     *
     * @throws IllegalArgumentException if no kind has this code
     */
    public static EntryKind ofCode(int code) {
        if (code < 0 || code >= BY_CODE.length) {
            throw new IllegalArgumentException("unknown entry kind code " + code);
        }
        return BY_CODE[code];
    }
}
