package io.elastickv.benchmarks.measure;

import java.io.PrintWriter;
import java.util.List;
import java.util.Locale;

/** Prints a Markdown table row by row. */
public final class MarkdownTable {

    private final PrintWriter out;

    /** Prints the header. The first {@code textColumns} columns are aligned left, and the others right. */
    public MarkdownTable(PrintWriter out, int textColumns, List<String> titles) {
        this.out = out;
        out.printf(
                Locale.ROOT,
                "JDK %s, %d processors%n%n",
                Runtime.version(),
                Runtime.getRuntime().availableProcessors());
        row(titles);
        out.println("|" + " --- |".repeat(textColumns) + " --: |".repeat(titles.size() - textColumns));
    }

    public void row(List<String> cells) {
        out.println("| " + String.join(" | ", cells) + " |");
        out.flush();
    }

    /** Formats a figure with about three significant digits. NaN stands for a figure that could not be measured. */
    public static String number(double figure) {
        if (!Double.isFinite(figure)) {
            return "n/a";
        }
        double size = Math.abs(figure);
        return String.format(Locale.ROOT, size >= 100 ? "%,.0f" : size >= 10 ? "%.1f" : "%.2f", figure);
    }
}
