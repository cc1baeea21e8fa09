package io.elastickv.embedded.internal.command.field;

/** The size limits of commands. They duplicate the limits of the public API, on which this package does not depend. */
public final class CommandLimits {

    /** The maximum key length in bytes (64 KiB). The minimum is one byte. */
    public static final int MAX_KEY_BYTES = 64 * 1024;

    /** The maximum value length in bytes (16 MiB). */
    public static final int MAX_VALUE_BYTES = 16 * 1024 * 1024;

    /** The maximum size of an encoded command. It leaves room for headers within the 32 MiB limit of a message. */
    public static final int MAX_COMMAND_BYTES = 31 << 20;

    /** The maximum total size of the keys and values in one response (30 MiB). */
    public static final int MAX_ANSWER_BYTES = 30 << 20;

    /**
     * The number of bytes that is added for each key or value when the size of a response is estimated. The encoding
     * never needs more extra bytes than this.
     */
    public static final int ANSWER_ITEM_BYTES = 32;

    /** The maximum length of a session owner's name, in bytes of UTF-8. */
    public static final int MAX_OWNER_BYTES = 1024;

    /** The maximum size of an encoded group configuration in bytes. */
    public static final int MAX_CONFIGURATION_BYTES = 64 * 1024;

    private CommandLimits() {}

    public static byte[] checkKey(byte[] key) {
        if (key.length == 0 || key.length > MAX_KEY_BYTES) {
            throw new IllegalArgumentException("key length = " + key.length + ": must be within 1-" + MAX_KEY_BYTES);
        }
        return key;
    }

    public static byte[] checkValue(byte[] value) {
        if (value.length > MAX_VALUE_BYTES) {
            throw new IllegalArgumentException(
                    "value length = " + value.length + ": must be at most " + MAX_VALUE_BYTES);
        }
        return value;
    }
}
