package io.elastickv.lua.internal.codec;

import io.elastickv.lua.internal.codec.JsonLibrary.Setting;
import io.elastickv.lua.internal.vm.Arguments;
import io.elastickv.lua.internal.vm.LuaError;
import io.elastickv.lua.internal.vm.Numbers;
import io.elastickv.lua.internal.vm.Table;
import io.elastickv.lua.internal.vm.TextBuffer;
import io.elastickv.lua.internal.vm.Values;
import java.util.HexFormat;

/** Implements one call of {@code cjson.encode}. */
final class JsonEncoder {

    private final Arguments in;
    private final JsonLibrary.Settings settings;
    private final TextBuffer out;

    JsonEncoder(Arguments in, JsonLibrary.Settings settings) {
        this.in = in;
        this.settings = settings;
        this.out = new TextBuffer(in.meter());
    }

    String encode() {
        value(in.get(1), 1);
        return out.finish();
    }

    @SuppressWarnings("ReferenceEquality")
    private void value(Object value, int depth) {
        if (value == null || value == Values.JSON_NULL) {
            out.append("null");
        } else if (value instanceof String text) {
            string(text);
        } else if (value instanceof Double number) {
            number(number);
        } else if (value instanceof Boolean flag) {
            out.append(flag.toString());
        } else if (value instanceof Table table) {
            table(table, depth);
        } else {
            throw refusal(value, "type not supported");
        }
    }

    private void table(Table table, int depth) {
        if (depth > settings.depth(Setting.ENCODE_DEPTH)) {
            throw in.error("Cannot serialise, excessive nesting (" + depth + ")");
        }
        long length = arrayLength(table);
        if (length > 0) {
            for (long i = 1; i <= length; i++) {
                out.append(i == 1 ? '[' : ',');
                value(table.item(i), depth + 1);
            }
            out.append(']');
            return;
        }
        out.append('{');
        String separator = "";
        for (int at = table.nextPosition(0); at >= 0; at = table.nextPosition(at + 1)) {
            out.append(separator);
            separator = ",";
            Object key = table.keyAt(at);
            if (key instanceof String name) {
                string(name);
            } else if (key instanceof Double number) {
                out.append('"');
                number(number);
                out.append('"');
            } else {
                throw refusal(key, "table key must be a number or string");
            }
            out.append(':');
            value(table.valueAt(at), depth + 1);
        }
        out.append('}');
    }

    /** Returns the highest index of a table that is encoded as an array, and 0 for any other table. */
    private long arrayLength(Table table) {
        double highest = 0;
        long count = 0;
        for (int at = table.nextPosition(0); at >= 0; at = table.nextPosition(at + 1)) {
            in.meter().step();
            if (!(table.keyAt(at) instanceof Double index) || index < 1 || Math.floor(index) != index) {
                return 0;
            }
            highest = Math.max(highest, index);
            count++;
        }
        if (highest > Integer.MAX_VALUE) {
            return 0;
        }
        int ratio = settings.get(Setting.SPARSE_RATIO);
        if (ratio == 0 || highest <= (double) count * ratio || highest <= settings.get(Setting.SPARSE_SAFE)) {
            return (long) highest;
        } else if (settings.get(Setting.SPARSE_AS_OBJECT) == JsonLibrary.OFF) {
            throw refusal(table, "excessively sparse array");
        }
        return 0;
    }

    private void number(double number) {
        int invalid = Double.isFinite(number) ? JsonLibrary.ON : settings.get(Setting.ENCODE_INVALID);
        if (invalid == JsonLibrary.OFF) {
            throw refusal(number, "must not be NaN or Inf");
        } else if (invalid == JsonLibrary.AS_NULL) {
            out.append("null");
        } else {
            out.append(Double.isNaN(number) ? "nan" : Numbers.general(number, settings.get(Setting.PRECISION)));
        }
    }

    private void string(String text) {
        out.append('"');
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            int escape = JsonDecoder.ESCAPED.indexOf(c);
            if (escape >= 0) {
                out.append('\\').append(JsonDecoder.ESCAPES.charAt(escape));
            } else if (c < ' ' || c == 127) {
                out.append("\\u").append(HexFormat.of().toHexDigits(c));
            } else {
                out.append(c);
            }
        }
        out.append('"');
    }

    private LuaError refusal(Object value, String reason) {
        return in.error("Cannot serialise " + Values.typeName(value) + ": " + reason);
    }
}
