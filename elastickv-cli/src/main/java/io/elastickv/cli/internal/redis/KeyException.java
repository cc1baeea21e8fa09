package io.elastickv.cli.internal.redis;

/** Reports that one key cannot be copied. The copy skips that key and continues. */
final class KeyException extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    KeyException(String reason) {
        super(reason);
    }
}
