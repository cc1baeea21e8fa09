package io.elastickv.codecs;

import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Warns, once for each key type, when braces in encoded keys put different keys into the same slot. Thread-safe. */
final class HashTagWarning {
    private static final Logger LOG = LoggerFactory.getLogger(HashTagWarning.class);
    private static final Set<String> REPORTED_TYPES = ConcurrentHashMap.newKeySet();
    private static final int SUSPICIOUS_KEYS = 16;

    private final String typeName;
    private final String remedy;

    // The hash tag of the latest binary key that had one, and the hash codes of the distinct keys that have had the
    // same tag since it last changed. Both fields are guarded by this object's lock.
    private byte[] lastTag = {};
    private final Set<Integer> keysWithLastTag = new HashSet<>();

    HashTagWarning(String typeName, String remedy) {
        this.typeName = typeName;
        this.remedy = remedy;
    }

    /**
     * Logs a warning if part of a JSON key's content, other than punctuation, has no influence on the key's slot. The
     * slot is determined only by the key's hash tag, which is the text between the first opening brace and the next
     * closing brace. A JSON object without nested objects causes no warning, because its hash tag covers all its
     * content.
     */
    void checkJson(byte[] key) {
        int open = indexOf(key, '{', 0);
        int close = indexOf(key, '}', open + 1);
        if (close == key.length || close == open + 1) {
            return;
        }
        for (int i = 0; i < key.length; i++) {
            if ((i < open || i > close) && "[]}\" \r\n".indexOf(key[i]) < 0) {
                warn();
                return;
            }
        }
    }

    /**
     * Logs a warning if several different binary keys have the same hash tag. A single key with a hash tag causes no
     * warning, because binary data can contain braces by chance, which is harmless.
     */
    void checkBinary(byte[] key) {
        int open = indexOf(key, '{', 0);
        int close = indexOf(key, '}', open + 1);
        if (close < key.length && close > open + 1 && isShared(Arrays.copyOfRange(key, open + 1, close), key)) {
            warn();
        }
    }

    private synchronized boolean isShared(byte[] tag, byte[] key) {
        if (!Arrays.equals(tag, lastTag)) {
            lastTag = tag;
            keysWithLastTag.clear();
        }
        if (keysWithLastTag.size() < SUSPICIOUS_KEYS) {
            keysWithLastTag.add(Arrays.hashCode(key));
        }
        return keysWithLastTag.size() == SUSPICIOUS_KEYS;
    }

    private void warn() {
        if (REPORTED_TYPES.add(typeName)) {
            LOG.warn(
                    "Encoded keys of type {} contain braces that act as a hash tag. Keys that differ only outside the"
                            + " tag share one slot, so their data and load cannot be spread over the cluster. Use {}"
                            + " for the keys of a new map, and copy the existing entries to that map.",
                    typeName,
                    remedy);
        }
    }

    /**
     * Returns the first index of {@code wanted} at or after {@code from}, or the length of the array if there is none.
     */
    private static int indexOf(byte[] bytes, char wanted, int from) {
        for (int i = from; i < bytes.length; i++) {
            if (bytes[i] == wanted) {
                return i;
            }
        }
        return bytes.length;
    }
}
