package io.elastickv.embedded.history;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Encodes operations as text lines, to collect histories from processes that may be killed at any time. Each operation
 * is written twice: at the start with an unknown outcome, and at the end with the result.
 *
 * <p>The histories of several processes on one machine can be merged, because on Linux all processes share the clock of
 * {@link System#nanoTime()}.
 */
public final class HistoryLines {

    private static final String START = "#history ";
    private static final String NOTHING = "~";

    private final Map<String, Operation> operations = new HashMap<>();
    private final Map<String, Integer> processes = new HashMap<>();

    /**
     * Returns a journal that passes each line, without a line separator, to {@code out}. An operation's first line is
     * passed before the operation starts.
     */
    public static HistoryRecorder.Journal writer(Consumer<String> out) {
        return (number, operation) -> out.accept(line(number, operation));
    }

    private static String line(long number, Operation operation) {
        return START
                + String.join(
                        " ",
                        "" + number,
                        "" + operation.process(),
                        operation.kind().name(),
                        operation.key(),
                        text(operation.expected()),
                        text(operation.value()),
                        text(
                                operation.answer() == null
                                        ? null
                                        : operation.answer().toString()),
                        operation.outcome().name(),
                        "" + operation.invokedNanos(),
                        "" + operation.returnedNanos());
    }

    private static String text(@Nullable String value) {
        return value == null ? NOTHING : value;
    }

    private static @Nullable String value(String text) {
        return text.equals(NOTHING) ? null : text;
    }

    /** Returns whether the line is a history line. */
    public static boolean isHistory(String line) {
        return line.startsWith(START);
    }

    /**
     * Parses one history line and records its operation.
     *
     * @param source identifies the writer of the line; operation and process numbers are unique only within one source
     */
    public synchronized void read(String source, String line) {
        String[] fields = line.substring(START.length()).split(" ", -1);
        if (fields.length != 10) {
            return; // The line was truncated because its process was killed.
        }
        Integer process = processes.computeIfAbsent(source + "/" + fields[1], any -> processes.size());
        Operation operation = new Operation(
                process,
                Operation.Kind.valueOf(fields[2].toUpperCase(Locale.ROOT)),
                fields[3],
                value(fields[4]),
                value(fields[5]),
                fields[6].equals(NOTHING) ? null : Boolean.valueOf(fields[6]),
                Operation.Outcome.valueOf(fields[7]),
                Long.parseLong(fields[8]),
                Long.parseLong(fields[9]));
        operations.put(source + "/" + fields[0], operation);
    }

    /** Removes and returns all operations that were read since the last call of this method. */
    public synchronized List<Operation> take() {
        List<Operation> taken = new ArrayList<>(operations.values());
        operations.clear();
        return taken;
    }
}
