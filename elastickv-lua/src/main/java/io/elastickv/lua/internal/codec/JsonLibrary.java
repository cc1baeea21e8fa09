package io.elastickv.lua.internal.codec;

import io.elastickv.lua.internal.library.Libraries;
import io.elastickv.lua.internal.vm.Arguments;
import io.elastickv.lua.internal.vm.Table;
import io.elastickv.lua.internal.vm.Values;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Implements the {@code cjson} library. A change of a setting lasts until the end of the run. */
public final class JsonLibrary {

    /** The deepest nesting that a script can allow, which bounds the use of the Java stack. */
    private static final int MAX_DEPTH = 1000;

    /** The library's table. */
    public static final Table TABLE = new Libraries()
            .value("null", Values.JSON_NULL)
            .value("_NAME", "cjson")
            .value("_VERSION", "2.1.0")
            .function("encode", in -> new JsonEncoder(single(in), settings(in)).encode())
            .function("decode", in -> new JsonDecoder(single(in), settings(in)).decode())
            .function("encode_max_depth", in -> integer(in, 1, Setting.ENCODE_DEPTH, 1, Integer.MAX_VALUE))
            .function("decode_max_depth", in -> integer(in, 1, Setting.DECODE_DEPTH, 1, Integer.MAX_VALUE))
            .function("encode_number_precision", in -> integer(in, 1, Setting.PRECISION, 1, 14))
            .function("encode_keep_buffer", in -> choice(in, Setting.KEEP_BUFFER))
            .function("encode_invalid_numbers", in -> choice(in, Setting.ENCODE_INVALID))
            .function("decode_invalid_numbers", in -> choice(in, Setting.DECODE_INVALID))
            .function(
                    "encode_sparse_array",
                    in -> Values.of(
                            choice(in, Setting.SPARSE_AS_OBJECT),
                            integer(in, 2, Setting.SPARSE_RATIO, 0, Integer.MAX_VALUE),
                            integer(in, 3, Setting.SPARSE_SAFE, 0, Integer.MAX_VALUE)))
            .function("new", in -> {
                throw in.error("cjson.new is not supported: change the settings of cjson, which last for one run");
            })
            .build();

    static final int OFF = 0;
    static final int ON = 1;
    static final int AS_NULL = 2;

    enum Setting {
        ENCODE_DEPTH(MAX_DEPTH),
        DECODE_DEPTH(MAX_DEPTH),
        PRECISION(14),
        KEEP_BUFFER(ON),
        ENCODE_INVALID(OFF),
        DECODE_INVALID(ON),
        SPARSE_AS_OBJECT(OFF),
        SPARSE_RATIO(2),
        SPARSE_SAFE(10);

        private final int initial;

        Setting(int initial) {
            this.initial = initial;
        }
    }

    /** The settings of one run. */
    static final class Settings {
        private final Map<Setting, Integer> changed = new HashMap<>();

        int get(Setting setting) {
            return changed.getOrDefault(setting, setting.initial);
        }

        int depth(Setting setting) {
            return Math.min(MAX_DEPTH, get(setting));
        }
    }

    private JsonLibrary() {}

    private static Arguments single(Arguments in) {
        in.check(in.count() == 1, 1, "expected 1 argument");
        return in;
    }

    private static Settings settings(Arguments in) {
        Settings settings = in.machine().attachment(Settings.class);
        return settings != null ? settings : in.machine().attach(Settings.class, new Settings());
    }

    private static Object integer(Arguments in, int position, Setting setting, int least, int most) {
        long value = in.integer(position, settings(in).get(setting));
        in.check(value >= least && value <= most, position, "expected integer between " + least + " and " + most);
        settings(in).changed.put(setting, (int) value);
        return (double) value;
    }

    private static Object choice(Arguments in, Setting setting) {
        int value = settings(in).get(setting);
        if (in.get(1) instanceof Boolean flag) {
            value = flag ? ON : OFF;
        } else if (in.get(1) != null) {
            value = List.of("off", "on", "null").indexOf(in.text(1));
            if (value < 0 || (value == AS_NULL && setting != Setting.ENCODE_INVALID)) {
                throw in.bad(1, "invalid option '" + in.text(1) + "'");
            }
        }
        settings(in).changed.put(setting, value);
        return value == AS_NULL ? "null" : (Object) (value == ON);
    }
}
