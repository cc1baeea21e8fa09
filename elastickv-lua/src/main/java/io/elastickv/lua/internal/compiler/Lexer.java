package io.elastickv.lua.internal.compiler;

import io.elastickv.lua.internal.vm.Chunk;
import io.elastickv.lua.internal.vm.LuaError;
import io.elastickv.lua.internal.vm.Meter;
import io.elastickv.lua.internal.vm.Numbers;
import io.elastickv.lua.internal.vm.TextBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Splits Lua source code into tokens. The kind of a token is a string. For a keyword or a symbol, that string is the
 * token's own text, such as {@code "while"} or {@code "+"}. Names, string literals, numbers and the end of the input
 * have the kinds {@link #NAME}, {@link #STRING}, {@link #NUMBER} and {@link #END}.
 */
final class Lexer {

    static final String NAME = "<name>";
    static final String STRING = "<string>";
    static final String NUMBER = "<number>";
    static final String END = "<eof>";

    private static final int MAX_QUOTED = 200;
    private static final Set<String> KEYWORDS = Set.of(
            "and",
            "break",
            "do",
            "else",
            "elseif",
            "end",
            "false",
            "for",
            "function",
            "if",
            "in",
            "local",
            "nil",
            "not",
            "or",
            "repeat",
            "return",
            "then",
            "true",
            "until",
            "while");
    private static final List<String> LONG_SYMBOLS = List.of("...", "..", "==", "~=", "<=", ">=");

    private final String source;
    private final Chunk chunk;
    private final Meter meter;
    private final Map<String, String> strings = new HashMap<>();
    private int position;
    private int start;
    private int line = 1;
    private int previousLine = 1;
    private String kind = END;
    private Object value;

    Lexer(String source, Chunk chunk, Meter meter) {
        this.source = source;
        this.chunk = chunk;
        this.meter = meter;
    }

    String kind() {
        return kind;
    }

    /** Returns the value of the current name, string or number. */
    Object value() {
        return value;
    }

    int line() {
        return line;
    }

    /** Returns the line of the token that was consumed last. */
    int previousLine() {
        return previousLine;
    }

    Chunk chunk() {
        return chunk;
    }

    /** Reports memory that the compiled code will occupy. */
    void allocate(long bytes) {
        meter.allocate(bytes);
        chunk.grow(bytes);
    }

    boolean at(String expected) {
        return kind.equals(expected);
    }

    boolean accept(String expected) {
        boolean found = at(expected);
        if (found) {
            advance();
        }
        return found;
    }

    void expect(String expected) {
        if (!accept(expected)) {
            throw error("'" + expected + "' expected");
        }
    }

    /** Consumes the token that closes a construct which {@code opener} began on {@code openingLine}. */
    void expectClosing(String closer, String opener, int openingLine) {
        if (!at(closer) && openingLine != line) {
            throw error("'" + closer + "' expected (to close '" + opener + "' at line " + openingLine + ")");
        }
        expect(closer);
    }

    String expectName() {
        Object name = value;
        expect(NAME);
        return (String) name;
    }

    /** Returns whether the token after the current token is a single equals sign. */
    boolean assignmentFollows() {
        int savedPosition = position;
        int savedLine = line;
        skipBlanks();
        boolean found = peek(0) == '=' && peek(1) != '=';
        position = savedPosition;
        line = savedLine;
        return found;
    }

    /** Returns a syntax error that quotes the current token. */
    LuaError error(String problem) {
        if (at(STRING) && source.charAt(start) != '[') {
            return errorNear(problem, source.charAt(start) + shorten((String) value) + source.charAt(start));
        } else if (kind.charAt(0) < ' ' || kind.charAt(0) == 127) {
            return errorNear(problem, "char(" + (int) kind.charAt(0) + ")");
        }
        return errorNear(problem, at(END) ? END : scanned());
    }

    LuaError plainError(String problem) {
        return new LuaError(chunk.position(line) + problem);
    }

    private LuaError errorNear(String problem, String token) {
        return plainError(problem + " near '" + token + "'");
    }

    private String scanned() {
        return source.substring(start, Math.min(position, start + MAX_QUOTED));
    }

    private static String shorten(String text) {
        return text.substring(0, Math.min(text.length(), MAX_QUOTED));
    }

    void advance() {
        previousLine = line;
        skipBlanks();
        start = position;
        int c = peek(0);
        if (c < 0) {
            kind = END;
        } else if (Numbers.isDigit(c) || (c == '.' && Numbers.isDigit(peek(1)))) {
            readNumber();
        } else if (isWordCharacter(c)) {
            skipWord();
            String word = shared(source.substring(start, position));
            kind = KEYWORDS.contains(word) ? word : NAME;
            value = word;
        } else if (c == '"' || c == '\'') {
            readQuoted(c);
        } else if (c == '[' && (peek(1) == '[' || peek(1) == '=')) {
            int level = bracketLevel('[');
            if (level < 0) {
                do {
                    position++;
                } while (peek(0) == '=');
                throw errorNear("invalid long string delimiter", scanned());
            }
            TextBuffer text = new TextBuffer(meter);
            readLongBracket(level, text);
            setString(text);
        } else {
            readSymbol();
        }
        meter.scan(position - start);
    }

    private int peek(int offset) {
        return position + offset < source.length() ? source.charAt(position + offset) : -1;
    }

    private static boolean isWordCharacter(int c) {
        return c == '_' || Numbers.isDigit(c) || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
    }

    private void skipWord() {
        while (isWordCharacter(peek(0))) {
            position++;
        }
    }

    private boolean atLineBreak() {
        return peek(0) == '\n' || peek(0) == '\r';
    }

    private void skipLineBreak() {
        int first = source.charAt(position++);
        if (atLineBreak() && peek(0) != first) {
            position++;
        }
        line++;
    }

    private void skipBlanks() {
        while (true) {
            meter.step();
            if (atLineBreak()) {
                skipLineBreak();
            } else if (Numbers.isSpace(peek(0))) {
                position++;
            } else if (peek(0) == '-' && peek(1) == '-') {
                position += 2;
                int level = bracketLevel('[');
                if (level >= 0) {
                    readLongBracket(level, null);
                }
                while (level < 0 && peek(0) >= 0 && !atLineBreak()) {
                    position++;
                }
            } else {
                return;
            }
        }
    }

    /** Returns the number of equals signs in the long bracket at the current position, or -1 if there is none. */
    private int bracketLevel(char bracket) {
        if (peek(0) != bracket) {
            return -1;
        }
        int level = 0;
        while (peek(level + 1) == '=') {
            level++;
        }
        return peek(level + 1) == bracket ? level : -1;
    }

    /** Reads a long string into {@code text}, or skips a long comment if {@code text} is null. */
    private void readLongBracket(int level, TextBuffer text) {
        position += level + 2;
        if (atLineBreak()) {
            skipLineBreak();
        }
        while (bracketLevel(']') != level) {
            int c = peek(0);
            if (c < 0) {
                throw errorNear(text == null ? "unfinished long comment" : "unfinished long string", END);
            } else if (level == 0 && c == '[' && peek(1) == '[') {
                throw errorNear("nesting of [[...]] is deprecated", "[");
            } else if (atLineBreak()) {
                skipLineBreak();
                c = '\n';
            } else {
                position++;
            }
            if (text != null) {
                text.append(c);
            }
        }
        position += level + 2;
    }

    private void readQuoted(int quote) {
        TextBuffer text = new TextBuffer(meter);
        position++;
        while (peek(0) != quote) {
            if (peek(0) < 0 || atLineBreak()) {
                throw errorNear("unfinished string", peek(0) < 0 ? END : (char) quote + shorten(text.finish()));
            }
            char c = source.charAt(position++);
            int decoded = c == '\\' && peek(0) >= 0 ? readEscape() : c;
            if (decoded > 255) {
                throw errorNear("escape sequence too large", (char) quote + shorten(text.finish()));
            }
            text.append(decoded);
        }
        position++;
        setString(text);
    }

    private int readEscape() {
        if (atLineBreak()) {
            skipLineBreak();
            return '\n';
        } else if (!Numbers.isDigit(peek(0))) {
            char c = source.charAt(position++);
            int known = "abfnrtv".indexOf(c);
            return known < 0 ? c : "\007\b\f\n\r\t\013".charAt(known);
        }
        int code = 0;
        for (int digits = 0; digits < 3 && Numbers.isDigit(peek(0)); digits++) {
            code = code * 10 + source.charAt(position++) - '0';
        }
        return code;
    }

    private void setString(TextBuffer text) {
        String finished = text.finish();
        meter.free(Meter.STRING_BYTES + (long) finished.length());
        kind = STRING;
        value = shared(finished);
    }

    /** Returns one instance for all equal strings of the chunk, which saves memory and speeds up table lookups. */
    private String shared(String text) {
        String known = strings.putIfAbsent(text, text);
        if (known != null) {
            return known;
        }
        allocate(2L * Meter.STRING_BYTES + text.length());
        return text;
    }

    private void readNumber() {
        while (Numbers.isDigit(peek(0)) || peek(0) == '.') {
            position++;
        }
        if ((peek(0) == 'e' || peek(0) == 'E') && (peek(1) == '+' || peek(1) == '-')) {
            position += 2;
        }
        skipWord();
        value = Numbers.parse(source.substring(start, position));
        if (value == null) {
            throw errorNear("malformed number", scanned());
        }
        kind = NUMBER;
    }

    private void readSymbol() {
        for (String symbol : LONG_SYMBOLS) {
            if (source.startsWith(symbol, position)) {
                kind = symbol;
                position += symbol.length();
                return;
            }
        }
        kind = String.valueOf(source.charAt(position++));
    }
}
