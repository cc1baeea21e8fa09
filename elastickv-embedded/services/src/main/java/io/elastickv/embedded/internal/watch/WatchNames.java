package io.elastickv.embedded.internal.watch;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.api.Bytes;
import io.elastickv.api.Change;
import io.elastickv.embedded.internal.command.field.KeySelector;
import io.elastickv.embedded.internal.common.ReservedKeys;

/** Describes watches and their events for log messages. A description contains keys, but never values. */
final class WatchNames {
    private static final int MAX_KEY_CHARS = 100;

    private WatchNames() {}

    /** Returns a description such as {@code map "prices"} or {@code key "tea" of map "prices"}. */
    static String of(KeySelector keys) {
        byte[] bytes = keys.bytes();
        String kind = keys.exact() ? "key " : "prefix ";
        int prefixLength = ReservedKeys.isOfMap(bytes) ? ReservedKeys.groupLength(bytes) : 0;
        if (prefixLength == 0) {
            return kind + quote(new String(bytes, UTF_8));
        }
        String map = "map \"" + printable(ReservedKeys.mapName(bytes)) + "\"";
        return prefixLength == bytes.length && !keys.exact()
                ? map
                : kind + quote(new String(bytes, prefixLength, bytes.length - prefixLength, UTF_8)) + " of " + map;
    }

    /** Returns a description such as {@code DELETE of key "tea"}. */
    static String of(Change<?, ?> change) {
        Object key = change.key();
        return key == null
                ? change.kind().name()
                : change.kind() + " of key " + quote(key instanceof Bytes bytes ? bytes.toUtf8() : key.toString());
    }

    private static String quote(String key) {
        return "\"" + printable(key.length() > MAX_KEY_CHARS ? key.substring(0, MAX_KEY_CHARS) + "..." : key) + "\"";
    }

    private static String printable(String text) {
        return text.replaceAll("\\p{Cntrl}", "?");
    }
}
