package io.elastickv.micrometer;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.api.Bytes;
import io.elastickv.api.UnsafeBytes;
import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Chooses the values of the tag {@code map}, and limits their number. Thread-safe. */
final class MapTags {

    static final int MAX_NAMES = 100;

    /** The tag of all maps beyond the limit. */
    static final String OTHER = "(other)";

    /** The store key of a map entry consists of this prefix, the escaped name of the map, a colon and the key. */
    private static final byte[] KEY_PREFIX = "ekv:map:".getBytes(UTF_8);

    private final Set<String> names = ConcurrentHashMap.newKeySet();

    /** Returns the tag for a map. A map always gets the same tag. */
    String tagOf(String map) {
        return names.contains(map) || admit(map) ? map : OTHER;
    }

    private synchronized boolean admit(String map) {
        if (names.size() < MAX_NAMES) {
            names.add(map);
        }
        return names.contains(map);
    }

    /** Returns the name of the map to which a key of the store belongs, or null if the key belongs to no map. */
    static @Nullable String mapOf(Bytes storeKey) {
        byte[] key = UnsafeBytes.array(storeKey);
        int start = KEY_PREFIX.length;
        if (key.length <= start || !Arrays.equals(key, 0, start, KEY_PREFIX, 0, start)) {
            return null;
        }
        for (int end = start; end < key.length; end++) {
            if (key[end] == ':') {
                return new String(key, start, end - start, UTF_8)
                        .replace("%7B", "{")
                        .replace("%3A", ":")
                        .replace("%25", "%");
            }
        }
        return null;
    }
}
