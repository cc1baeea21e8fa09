package io.elastickv.redis.internal.command.syntax;

import java.util.Locale;

/**
 * Describes the positions of keys among a command's arguments, like a key specification of Redis.
 *
 * @param keyword the word after which the keys start, or an empty string if they start at {@code first}
 * @param first the index of the first key, of the number of keys, or of the earliest valid position of the keyword
 * @param last the index of the last key relative to the first; a negative value counts from the end of the arguments
 * @param step the distance between consecutive keys
 * @param limit if greater than 1, only this fraction of the remaining arguments are keys: 2 means the first half
 * @param counted whether the argument at {@code first} is the number of the keys that follow it
 * @param flags the Redis key flags, which describe how the command uses the keys
 * @param notes a remark for {@code COMMAND INFO}, or an empty string
 */
public record KeySpec(
        String keyword, int first, int last, int step, int limit, boolean counted, String flags, String notes) {

    private static final int[] NONE = new int[0];

    /** Returns whether the positions of the keys depend on the values of the arguments. */
    public boolean movable() {
        return counted || !keyword.isEmpty();
    }

    /** Returns whether the arguments are channel names, which select a slot in Redis but are not keys. */
    public boolean notKeys() {
        return flags.contains("not_key");
    }

    /**
     * Returns the Redis key flags for the given arguments. The arguments matter for {@code SET}, which reads its key
     * only with the option {@code GET}, and for {@code BITFIELD}, which writes only with {@code SET} or {@code INCRBY}.
     */
    public String flagsFor(byte[][] arguments) {
        if (!flags.contains("variable_flags")) {
            return flags;
        }
        boolean bitField = Ascii.equal(arguments[0], "bitfield");
        for (int i = bitField ? 2 : 3; i < arguments.length; i++) {
            if (bitField
                    ? Ascii.equal(arguments[i], "set") || Ascii.equal(arguments[i], "incrby")
                    : Ascii.equal(arguments[i], "get")) {
                return "RW access update";
            }
        }
        return bitField ? "RO access" : "OW update";
    }

    /**
     * Returns the indexes of the arguments that are keys. The result is empty if the arguments lack the keyword that
     * precedes the keys (such as {@code STREAMS} in {@code XREAD}), or if the argument that gives the number of keys is
     * invalid. The command itself has to report these errors.
     */
    public int[] indexes(byte[][] arguments) {
        int from = keyword.isEmpty() ? first : afterKeyword(arguments);
        if (from >= arguments.length) {
            return NONE;
        }
        int to;
        if (counted) {
            long[] count = new long[1];
            if (!Ascii.parseLong(arguments[from], count) || count[0] < 0 || count[0] >= arguments.length - from) {
                return NONE;
            }
            to = from++ + (int) count[0];
        } else if (last >= 0) {
            to = Math.min(from + last, arguments.length - 1);
        } else {
            to = limit > 1 ? from + (arguments.length - from) / limit + last : arguments.length + last;
        }
        int[] indexes = new int[to < from ? 0 : (to - from) / step + 1];
        for (int i = 0; i < indexes.length; i++) {
            indexes[i] = from + i * step;
        }
        return indexes;
    }

    private int afterKeyword(byte[][] arguments) {
        String word = keyword.toLowerCase(Locale.ROOT);
        for (int i = 1; i < arguments.length; i++) {
            if (Ascii.equal(arguments[i], word)) {
                return i + 1;
            }
            // The names in XREADGROUP's option "GROUP group consumer" may equal the keyword.
            if (Ascii.equal(arguments[i], "group")) {
                i += 2;
            }
        }
        return arguments.length;
    }
}
