package io.elastickv.redis.internal.command;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.elastickv.embedded.internal.collection.Thresholds;
import io.elastickv.redis.internal.command.syntax.Ascii;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The {@code CONFIG} parameters with which Redis tunes its value encodings and background work. {@code CONFIG SET}
 * accepts the same values as in Redis, and {@code CONFIG GET} returns the stored value. Only the parameters that make
 * up the {@link #thresholds()} have an effect. Thread-safe.
 */
public final class Hints {

    /** The type of a parameter, which validates its values. */
    private interface Kind {
        /**
         * Validates a value and returns the normalized form that {@code CONFIG GET} reports.
         *
         * @throws IllegalArgumentException with Redis's error text if the value is invalid
         */
        String normal(String value);
    }

    private record Hint(String initial, Kind kind) {}

    private static final Pattern SIZE = Pattern.compile("([0-9]{1,19})(b|k|kb|m|mb|g|gb)?");

    private static final Map<String, Hint> HINTS = new TreeMap<>();
    /** Maps the old names that Redis still accepts to the current parameter names. */
    private static final Map<String, String> NEW_NAMES = new TreeMap<>();

    // Most initial values are the defaults of Redis 7.0. A value differs where the Redis default would misdescribe the
    // adapter.
    static {
        number("active-defrag-cycle-max", 25, 1, 99);
        number("active-defrag-cycle-min", 1, 1, 99);
        size("active-defrag-ignore-bytes", 100 << 20, 1);
        number("active-defrag-max-scan-fields", 1000, 1, Long.MAX_VALUE);
        number("active-defrag-threshold-lower", 10, 0, 1000);
        number("active-defrag-threshold-upper", 100, 0, 1000);
        number("active-expire-effort", 1, 1, 10);
        yesOrNo("activedefrag", false);
        yesOrNo("activerehashing", true);
        yesOrNo("aof-rewrite-incremental-fsync", true);
        yesOrNo("aof-use-rdb-preamble", true);
        size("auto-aof-rewrite-min-size", 64 << 20, 0);
        number("auto-aof-rewrite-percentage", 100, 0, Integer.MAX_VALUE);
        number("busy-reply-threshold", 5000, 0, Long.MAX_VALUE);
        yesOrNo("dynamic-hz", false);
        number("hash-max-listpack-entries", 512, 0, Long.MAX_VALUE);
        size("hash-max-listpack-value", 64, 0);
        size("hll-sparse-max-bytes", 3000, 0);
        number("hz", 10, 0, Integer.MAX_VALUE);
        yesOrNo("jemalloc-bg-thread", true);
        number("latency-monitor-threshold", 0, 0, Long.MAX_VALUE);
        yesOrNo("latency-tracking", false);
        yesOrNo("lazyfree-lazy-eviction", false);
        yesOrNo("lazyfree-lazy-expire", false);
        yesOrNo("lazyfree-lazy-server-del", false);
        yesOrNo("lazyfree-lazy-user-del", false);
        yesOrNo("lazyfree-lazy-user-flush", false);
        number("lfu-decay-time", 1, 0, Integer.MAX_VALUE);
        number("lfu-log-factor", 10, 0, Integer.MAX_VALUE);
        number("list-compress-depth", 0, 0, Integer.MAX_VALUE);
        number("list-max-listpack-size", -2, Integer.MIN_VALUE, Integer.MAX_VALUE);
        oneOf("loglevel", "notice", List.of("debug", "verbose", "notice", "warning"));
        number("maxmemory-eviction-tenacity", 10, 0, 100);
        number("maxmemory-samples", 5, 1, Integer.MAX_VALUE);
        yesOrNo("no-appendfsync-on-rewrite", false);
        yesOrNo("rdb-save-incremental-fsync", true);
        yesOrNo("rdbcompression", true);
        number("set-max-intset-entries", 512, 0, Long.MAX_VALUE);
        number("set-max-listpack-entries", 128, 0, Long.MAX_VALUE);
        size("set-max-listpack-value", 64, 0);
        number("slowlog-log-slower-than", -1, -1, Long.MAX_VALUE);
        number("slowlog-max-len", 128, 0, Long.MAX_VALUE);
        size("stream-node-max-bytes", 4096, 0);
        number("stream-node-max-entries", 100, 0, Long.MAX_VALUE);
        number("tcp-keepalive", 300, 0, Integer.MAX_VALUE);
        number("zset-max-listpack-entries", 128, 0, Long.MAX_VALUE);
        size("zset-max-listpack-value", 64, 0);

        NEW_NAMES.put("lua-time-limit", "busy-reply-threshold");
        for (String name : HINTS.keySet()) {
            if (name.contains("listpack") && !name.startsWith("set-")) {
                NEW_NAMES.put(name.replace("listpack", "ziplist"), name);
            }
        }
    }

    private final Map<String, String> values = new ConcurrentHashMap<>();
    private volatile Thresholds thresholds = Thresholds.DEFAULT;

    Hints() {
        HINTS.forEach((name, hint) -> values.put(name, hint.initial));
    }

    private static void yesOrNo(String name, boolean initial) {
        oneOf(name, initial ? "yes" : "no", List.of("yes", "no"), "argument must be 'yes' or 'no'");
    }

    private static void oneOf(String name, String initial, List<String> choices) {
        oneOf(name, initial, choices, "argument(s) must be one of the following: " + String.join(", ", choices));
    }

    private static void oneOf(String name, String initial, List<String> choices, String error) {
        HINTS.put(name, new Hint(initial, value -> {
            String lower = value.toLowerCase(Locale.ROOT);
            if (!choices.contains(lower)) {
                throw new IllegalArgumentException(error);
            }
            return lower;
        }));
    }

    private static void number(String name, long initial, long least, long most) {
        HINTS.put(name, new Hint(Long.toString(initial), value -> {
            long[] number = new long[1];
            if (!Ascii.parseLong(value.getBytes(ISO_8859_1), number)) {
                throw new IllegalArgumentException("argument couldn't be parsed into an integer");
            }
            return within(number[0], least, most);
        }));
    }

    /** Defines a memory size parameter, which accepts units and is reported in bytes. */
    private static void size(String name, long initial, long least) {
        HINTS.put(name, new Hint(Long.toString(initial), value -> within(bytes(value), least, Long.MAX_VALUE)));
    }

    private static String within(long number, long least, long most) {
        if (number < least || number > most) {
            throw new IllegalArgumentException("argument must be between " + least + " and " + most + " inclusive");
        }
        return Long.toString(number);
    }

    private static long bytes(String value) {
        Matcher size = SIZE.matcher(value.toLowerCase(Locale.ROOT));
        if (size.matches()) {
            long factor = switch (size.group(2) == null ? "" : size.group(2)) {
                case "k" -> 1000;
                case "kb" -> 1 << 10;
                case "m" -> 1000 * 1000;
                case "mb" -> 1 << 20;
                case "g" -> 1000 * 1000 * 1000;
                case "gb" -> 1 << 30;
                default -> 1;
            };
            try {
                return Math.multiplyExact(Long.parseLong(size.group(1)), factor);
            } catch (ArithmeticException | NumberFormatException tooLarge) {
                // The size is too large. Fall through to the exception below.
            }
        }
        throw new IllegalArgumentException("argument must be a memory value");
    }

    private static String newName(String name) {
        return NEW_NAMES.getOrDefault(name, name);
    }

    public static boolean contains(String name) {
        return HINTS.containsKey(newName(name));
    }

    /** Returns all parameters and their values, including entries for the old names. */
    public Map<String, String> all() {
        Map<String, String> all = new LinkedHashMap<>(values);
        NEW_NAMES.forEach((old, name) -> all.put(old, values.getOrDefault(name, "")));
        return all;
    }

    public synchronized void set(String name, String value) {
        values.put(newName(name), value);
        thresholds = new Thresholds(
                valueOf("hash-max-listpack-entries"),
                valueOf("hash-max-listpack-value"),
                valueOf("set-max-intset-entries"),
                valueOf("zset-max-listpack-entries"),
                valueOf("zset-max-listpack-value"),
                valueOf("stream-node-max-entries"),
                valueOf("stream-node-max-bytes"),
                valueOf("hll-sparse-max-bytes"));
    }

    private long valueOf(String name) {
        return Long.parseLong(values.getOrDefault(name, "0"));
    }

    /** Returns the thresholds for the commands of this adapter's clients. */
    public Thresholds thresholds() {
        return thresholds;
    }

    /**
     * Validates a value and returns the normalized form that {@code CONFIG GET} reports.
     *
     * @throws IllegalArgumentException with Redis's error text if the value is invalid
     */
    public static String normal(String name, String value) {
        Hint hint = HINTS.get(newName(name));
        return hint == null ? value : hint.kind.normal(value);
    }
}
