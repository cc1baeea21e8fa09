package io.elastickv.embedded.internal.command.field;

import io.elastickv.embedded.internal.codec.ByteReader;

/**
 * The condition under which the expiry of an existing key is changed. In comparisons, a key without an expiry counts as
 * expiring infinitely late.
 */
public enum ExpiryRule {
    /** Always. */
    ALWAYS(0),
    /** Only if the key has no expiry. */
    IF_NONE(1),
    /** Only if the key has an expiry. */
    IF_ANY(2),
    /** Only if the new expiry is later. */
    IF_LATER(3),
    /** Only if the new expiry is earlier. */
    IF_EARLIER(4);

    private static final ExpiryRule[] BY_CODE = values();

    private final int code;

    ExpiryRule(int code) {
        this.code = code;
    }

    public int code() {
        return code;
    }

    public static ExpiryRule read(ByteReader in) {
        return BY_CODE[in.getVarint(BY_CODE.length - 1)];
    }
}
