package io.elastickv.cli.internal;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Splits a line of the console or of an argument file into words, which spaces and tabs separate.
 *
 * <p>A word that does not start with a quotation mark is taken exactly as written. Quotation marks inside such a word
 * are kept, and spaces between a pair of them do not end the word, so that {@code {"a":"b c"}} is one word. A word that
 * starts with a quotation mark loses its enclosing marks. Only inside enclosing double quotes does a backslash escape a
 * double quote or another backslash, as in a shell.
 *
 * <p>The value of an option may be quoted too, as in {@code --prefix="a b"}. No word after {@code --} is an option.
 */
final class Words {

    private static final Pattern OPTION = Pattern.compile("--[a-z][a-z-]*=(?=[\"'])");

    private Words() {}

    /**
     * Returns the words of a line.
     *
     * @throws IllegalArgumentException if a quoted word does not end properly
     */
    static List<String> of(String line) {
        List<String> words = new ArrayList<>();
        Matcher option = OPTION.matcher(line);
        int position = 0;
        while (position < line.length()) {
            if (isSeparator(line.charAt(position))) {
                position++;
            } else if (isQuote(line.charAt(position))) {
                position = readQuoted(line, position, "", words);
            } else if (option.region(position, line.length()).lookingAt() && !words.contains("--")) {
                position = readQuoted(line, option.end(), option.group(), words);
            } else {
                position = readPlain(line, position, words);
            }
        }
        return words;
    }

    private static int readPlain(String line, int start, List<String> words) {
        int end = start;
        while (end < line.length() && !isSeparator(line.charAt(end))) {
            end = 1 + (isQuote(line.charAt(end)) ? Math.max(end, closingQuote(line, end)) : end);
        }
        words.add(line.substring(start, end));
        return end;
    }

    private static int readQuoted(String line, int start, String prefix, List<String> words) {
        int close = closingQuote(line, start);
        if (close < 0) {
            throw new IllegalArgumentException("word " + (words.size() + 1) + " has no closing quotation mark; a word"
                    + " cannot span lines, and \\\" does not close double quotes");
        }
        if (close + 1 < line.length() && !isSeparator(line.charAt(close + 1))) {
            throw new IllegalArgumentException("word " + (words.size() + 1) + " continues after its closing quotation"
                    + " mark; enclose the whole word in double quotes, and write \\\" for a double quote inside");
        }
        String inside = line.substring(start + 1, close);
        words.add(prefix + (line.charAt(start) == '"' ? inside.replaceAll("\\\\([\\\\\"])", "$1") : inside));
        return close + 1;
    }

    /** Returns the position of the mark that closes the quotation mark at {@code open}, or -1. */
    private static int closingQuote(String line, int open) {
        char quote = line.charAt(open);
        int position = open + 1;
        while (position < line.length() && line.charAt(position) != quote) {
            position += quote == '"' && line.charAt(position) == '\\' ? 2 : 1;
        }
        return position < line.length() ? position : -1;
    }

    private static boolean isSeparator(char character) {
        return character == ' ' || character == '\t';
    }

    private static boolean isQuote(char character) {
        return character == '"' || character == '\'';
    }
}
