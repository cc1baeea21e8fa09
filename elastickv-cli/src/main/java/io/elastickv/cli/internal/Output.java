package io.elastickv.cli.internal;

import java.io.PrintStream;
import java.util.List;

/**
 * Prints the results, errors and notices of the tool. Standard output receives only results, either as text or as JSON.
 * In JSON mode, an error counts as the command's result and also goes to standard output. Warnings and progress always
 * go to standard error, as text.
 */
public final class Output {

    private final PrintStream out;
    private final PrintStream err;
    private boolean jsonByDefault;
    private boolean json;
    private int inputLine;

    public Output(PrintStream out, PrintStream err) {
        this.out = out;
        this.err = err;
    }

    /** Selects the format for the next command. */
    public void startCommand(boolean jsonRequested) {
        json = jsonRequested || jsonByDefault;
    }

    /** Makes the format of the current command the default for all later commands. */
    public void keepFormat() {
        jsonByDefault = json;
    }

    /** Makes errors name the given line of a batch of commands. The first line is 1, and 0 means no batch. */
    void atLine(int number) {
        inputLine = number;
    }

    public boolean isJson() {
        return json;
    }

    /**
     * Prints a result in the selected format.
     *
     * @param value the result for JSON output
     * @param text the result for text output; see {@link #text}
     */
    public void result(Object value, Object... text) {
        if (json) {
            json(value);
        } else {
            text(text);
        }
    }

    /** Prints a value as one line of JSON. */
    public void json(Object value) {
        out.println(Json.format(value));
        out.flush();
    }

    /** Prints tables and lines. Control characters are escaped, because most lines contain names from the cluster. */
    public void text(Object... parts) {
        for (Object part : parts) {
            if (part instanceof TextTable) {
                out.print(part);
            } else {
                out.println(TerminalText.escape(part.toString()));
            }
        }
        out.flush();
    }

    /** Returns standard output, for values and colors that must not be escaped. */
    public PrintStream raw() {
        return out;
    }

    /** Prints a line to standard error. This method is thread-safe. */
    public void notice(String line) {
        err.println(TerminalText.escape(line));
    }

    /** Reports a problem that does not end the command. */
    public void warning(String message) {
        notice("warning: " + FlagNames.inText(message));
    }

    /** Reports that the command has failed, and returns {@code code}. */
    public int error(int code, String message) {
        String label = ExitCode.label(code);
        String where = inputLine == 0 ? "" : "line " + inputLine + ": ";
        return print(code, message, List.of(label + ": " + where + message));
    }

    /** Reports like {@link #error(int, String)}, but prints the given lines if the output is text. */
    public int error(int code, String message, List<String> lines) {
        String where = inputLine == 0 ? "" : " (line " + inputLine + ")";
        return print(code, message, lines.stream().map(line -> line + where).toList());
    }

    /** Reports a line of a batch that cannot be read or split into words. The JSON message also names the line. */
    int unreadableLine(String reason) {
        String message = "line " + inputLine + ": " + reason;
        return print(ExitCode.USAGE, message, List.of(ExitCode.label(ExitCode.USAGE) + ": " + message));
    }

    private int print(int code, String message, List<String> lines) {
        if (json) {
            Json error =
                    Json.of("exitCode", code).and("kind", ExitCode.label(code)).and("message", message);
            json(Json.of("error", inputLine == 0 ? error : error.and("line", inputLine)));
        } else {
            lines.forEach(this::notice);
        }
        return code;
    }
}
