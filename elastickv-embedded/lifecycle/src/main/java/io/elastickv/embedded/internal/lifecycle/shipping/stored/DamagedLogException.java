package io.elastickv.embedded.internal.lifecycle.shipping.stored;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** A part of the shipped log is missing or corrupt, so that repeating the read cannot help. */
public final class DamagedLogException extends IOException {
    private static final long serialVersionUID = 1L;

    private static final String START = "the log in the meeting place is damaged: ";

    private final String part;

    public DamagedLogException(String message, @Nullable Throwable cause) {
        super(START + message, cause);
        this.part = "";
    }

    DamagedLogException(String part, String problem, @Nullable Throwable cause) {
        super(START + "'" + part + "' " + problem, cause);
        this.part = part;
    }

    /** Returns the name of the damaged stream or record, or an empty string if the name is unknown. */
    String part() {
        return part;
    }
}
