package io.elastickv.lua.internal.codec;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.lua.internal.codec.JsonLibrary.Setting;
import io.elastickv.lua.internal.vm.Arguments;
import io.elastickv.lua.internal.vm.LuaError;
import io.elastickv.lua.internal.vm.Meter;
import io.elastickv.lua.internal.vm.Numbers;
import io.elastickv.lua.internal.vm.Table;
import io.elastickv.lua.internal.vm.TextBuffer;
import io.elastickv.lua.internal.vm.Values;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Implements one call of {@code cjson.decode}. Error messages name tokens as Redis does. */
final class JsonDecoder {

    /** The characters that may follow a backslash. {@link #ESCAPED} has their meanings at the same indexes. */
    static final String ESCAPES = "\"\\/bfnrt";

    static final String ESCAPED = "\"\\/\b\f\n\r\t";

    private static final String PUNCTUATION = "{}[]:,";
    private static final List<String> PUNCTUATION_TOKENS =
            List.of("T_OBJ_BEGIN", "T_OBJ_END", "T_ARR_BEGIN", "T_ARR_END", "T_COLON", "T_COMMA");
    private static final Pattern NUMBER = Pattern.compile(
            "[+-]?(0x\\p{XDigit}++|(\\d++\\.?+\\d*+|\\.\\d++)(e[+-]?\\d++)?|inf(inity)?|nan)",
            Pattern.CASE_INSENSITIVE);
    private static final Pattern NONSTANDARD_NUMBER = Pattern.compile("\\+|-?(0[x\\d]|[in])", Pattern.CASE_INSENSITIVE);

    private final Arguments in;
    private final Meter meter;
    private final JsonLibrary.Settings settings;
    private final String json;
    private final Matcher numbers;
    private int at;

    // The remaining fields describe the current token. For invalid input, the token is the description of the problem.
    private String token = "";
    private int tokenStart;
    private Object value;

    JsonDecoder(Arguments in, JsonLibrary.Settings settings) {
        this.in = in;
        this.meter = in.meter();
        this.settings = settings;
        this.json = in.text(1);
        this.numbers = NUMBER.matcher(json);
    }

    Object decode() {
        if (json.length() >= 2 && (json.charAt(0) == 0 || json.charAt(1) == 0)) {
            throw in.error("JSON parser does not support UTF-16 or UTF-32");
        }
        advance();
        Object result = readValue(1);
        expect("T_END", "the end");
        return result;
    }

    /** Reads the value that starts at the current token, and advances to the token after the value. */
    private Object readValue(int depth) {
        boolean object = token.equals("T_OBJ_BEGIN");
        Object result = object || token.equals("T_ARR_BEGIN") ? readTable(object, depth) : value;
        if (result == null) {
            throw unexpected("value");
        }
        advance();
        return result;
    }

    private Table readTable(boolean object, int depth) {
        if (depth > settings.depth(Setting.DECODE_DEPTH)) {
            throw in.error("Found too many nested data structures (" + depth + ") at character " + at);
        }
        Table table = new Table(meter);
        String end = object ? "T_OBJ_END" : "T_ARR_END";
        advance();
        for (int index = 1; !token.equals(end); index++) {
            if (index > 1) {
                expect("T_COMMA", object ? "comma or object end" : "comma or array end");
            }
            if (object) {
                Object key = value;
                expect("T_STRING", "object key string");
                expect("T_COLON", "colon");
                table.put(meter, key, readValue(depth + 1));
            } else {
                table.setItem(meter, index, readValue(depth + 1));
            }
        }
        return table;
    }

    private void expect(String expected, String description) {
        if (!token.equals(expected)) {
            throw unexpected(description);
        }
        advance();
    }

    private LuaError unexpected(String expected) {
        return in.error("Expected " + expected + " but found " + token + " at character " + (tokenStart + 1));
    }

    private char peek() {
        return at < json.length() ? json.charAt(at) : 0;
    }

    private void advance() {
        meter.step();
        while (" \t\r\n".indexOf(peek()) >= 0) {
            at++;
        }
        tokenStart = at;
        value = null;
        char c = peek();
        if (c == 0) {
            token = "T_END";
        } else if (PUNCTUATION.indexOf(c) >= 0) {
            token = PUNCTUATION_TOKENS.get(PUNCTUATION.indexOf(c));
            at++;
        } else if (c == '"') {
            token = readString();
            tokenStart = value == null ? at : tokenStart;
        } else if (readWord("true", true) || readWord("false", false)) {
            token = "T_BOOLEAN";
        } else if (readWord("null", Values.JSON_NULL)) {
            token = "T_NULL";
        } else {
            token = readNumber(c == '-' || Numbers.isDigit(c));
        }
    }

    private boolean readWord(String word, Object meaning) {
        boolean found = json.startsWith(word, at);
        if (found) {
            at += word.length();
            value = meaning;
        }
        return found;
    }

    private String readNumber(boolean standardStart) {
        boolean strict = settings.get(Setting.DECODE_INVALID) == JsonLibrary.OFF;
        if (strict && NONSTANDARD_NUMBER.matcher(json).region(at, json.length()).lookingAt()) {
            return standardStart ? "invalid number" : "invalid token";
        }
        if (peek() != '.' && numbers.region(at, json.length()).lookingAt()) {
            value = Numbers.parse(numbers.group());
        }
        if (value == null) {
            return standardStart || peek() == '+' ? "invalid number" : "invalid token";
        }
        meter.allocate(Meter.NUMBER_BYTES);
        at = numbers.end();
        return "T_NUMBER";
    }

    private String readString() {
        TextBuffer text = new TextBuffer(meter);
        at++;
        while (peek() != '"') {
            if (peek() == 0) {
                return "unexpected end of string";
            } else if (peek() != '\\') {
                text.append(json.charAt(at++));
            } else if (json.startsWith("u", at + 1)) {
                if (!readUnicodeEscape(text)) {
                    return "invalid unicode escape code";
                }
            } else {
                int escape = at + 1 < json.length() ? ESCAPES.indexOf(json.charAt(at + 1)) : -1;
                if (escape < 0) {
                    return "invalid escape code";
                }
                text.append(ESCAPED.charAt(escape));
                at += 2;
            }
        }
        at++;
        value = text.finish();
        return "T_STRING";
    }

    private boolean readUnicodeEscape(TextBuffer text) {
        int first = codeUnit(at);
        if (first < 0 || Character.isLowSurrogate((char) first)) {
            return false;
        }
        String units = String.valueOf((char) first);
        if (Character.isHighSurrogate((char) first)) {
            char second = (char) codeUnit(at + 6);
            if (!Character.isLowSurrogate(second)) {
                return false;
            }
            units += second;
        }
        text.append(new String(units.getBytes(UTF_8), ISO_8859_1));
        at += 6 * units.length();
        return true;
    }

    /** Returns the UTF-16 code unit of the six-character escape at {@code from}, or -1 if there is no such escape. */
    private int codeUnit(int from) {
        boolean valid = json.startsWith("\\u", from)
                && from + 6 <= json.length()
                && json.substring(from + 2, from + 6).chars().allMatch(HexFormat::isHexDigit);
        return valid ? HexFormat.fromHexDigits(json, from + 2, from + 6) : -1;
    }
}
