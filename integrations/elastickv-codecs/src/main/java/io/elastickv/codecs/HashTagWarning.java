package io.elastickv.codecs;

import com.google.errorprone.annotations.concurrent.GuardedBy;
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

    // lastTag is the hash tag that was most recently seen in a binary key. keysWithLastTag holds the hash codes of the
    // distinct keys seen with that tag, and is cleared when the tag changes.
    @GuardedBy("this")
    private byte[] lastTag = {};

    @GuardedBy("this")
    private final Set<Integer> keysWithLastTag = new HashSet<>();

    HashTagWarning(String typeName, String remedy) {
        this.typeName = typeName;
        this.remedy = remedy;
    }

    /**
     * Logs a warning if only a part of a JSON key determines the key's slot. The slot depends only on the hash tag, the
     * text between the first opening brace and the next closing brace. The warning is logged if anything other than
     * punctuation lies outside the hash tag.
     *
     * <p>A flat JSON object causes no warning, because the hash tag covers the object's whole content.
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
