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

    /** Returns whether the rule allows changing an expiry time from {@code old} to {@code changed}. 0 means never. */
    public boolean permits(long old, long changed) {
        return switch (this) {
            case ALWAYS -> true;
            case IF_NONE -> old == 0;
            case IF_ANY -> old != 0;
            case IF_LATER -> old != 0 && (changed == 0 || changed > old);
            case IF_EARLIER -> changed != 0 && (old == 0 || changed < old);
        };
    }
}
