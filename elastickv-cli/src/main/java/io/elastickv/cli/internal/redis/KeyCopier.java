package io.elastickv.cli.internal.redis;

import static io.elastickv.cli.internal.redis.Link.list;
import static io.elastickv.cli.internal.redis.Link.number;
import static io.elastickv.cli.internal.redis.Link.text;

import io.elastickv.api.Limits;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;

/** Copies keys of one database, one at a time, over its own pair of connections. Not thread-safe. */
final class KeyCopier {

    /** The result of copying a key that was not skipped. */
    enum Outcome {
        COPIED,
        /** The cluster already has the key, and the key was left unchanged. */
        EXISTING,
        /** The key expired or was deleted in Redis after the scan had found the key. */
        VANISHED
    }

    private static final long NO_KEY = -2;

    private final Link source;
    private final Link target;
    private final boolean replace;
    private boolean reportsExpiryTimes = true;

    KeyCopier(Link source, Link target, boolean replace) {
        this.source = source;
        this.target = target;
        this.replace = replace;
    }

    /**
     * Copies a key atomically.
     *
     * @throws KeyException if the key cannot be copied
     */
    Outcome copy(byte[] key) {
        if (key.length > Limits.MAX_KEY_BYTES) {
            throw new KeyException("too large: the name has more than " + Limits.MAX_KEY_BYTES + " bytes");
        }
        String type = text(source.call("TYPE", key));
        if (type.equals("string")) {
            return copyString(key);
        }
        if (type.equals("none")) {
            return Outcome.VANISHED;
        }
        if (!replace && number(target.call("EXISTS", key)) == 1) {
            return Outcome.EXISTING;
        }
        Draft draft = new Draft(target, key);
        try {
            copyElements(type, key, draft);
            long expiresAt = draft.complete() ? expiresAt(key) : NO_KEY;
            if (expiresAt == NO_KEY) {
                draft.discard();
                return Outcome.VANISHED;
            }
            return draft.publish(expiresAt, replace) ? Outcome.COPIED : Outcome.EXISTING;
        } catch (KeyException e) {
            draft.discard();
            if (expiresAt(key) == NO_KEY) {
                return Outcome.VANISHED;
            }
            throw e;
        }
    }

    private Outcome copyString(byte[] key) {
        if (number(source.call("STRLEN", key)) > Limits.MAX_VALUE_BYTES) {
            throw new KeyException("too large: the string has more than " + Limits.MAX_VALUE_BYTES + " bytes");
        }
        Object value = source.call("GET", key);
        long expiresAt = expiresAt(key);
        if (value == null || expiresAt == NO_KEY) {
            return Outcome.VANISHED;
        }
        List<Object> set = new ArrayList<>(List.of("SET", key, value));
        if (!replace) {
            set.add("NX");
        }
        if (expiresAt >= 0) {
            set.addAll(List.of("PXAT", expiresAt));
        }
        return target.call(set.toArray()) == null ? Outcome.EXISTING : Outcome.COPIED;
    }

    /** Returns the key's expiry in Redis as a Unix time, -1 if the key does not expire, or {@link #NO_KEY}. */
    private long expiresAt(byte[] key) {
        Object time = reportsExpiryTimes ? source.callIfPossible("PEXPIRETIME", key) : null;
        if (time != null) {
            return number(time);
        }
        reportsExpiryTimes = false; // Redis before version 7 reports only the remaining time.
        long remaining = number(source.call("PTTL", key));
        return remaining < 0 ? remaining : System.currentTimeMillis() + remaining;
    }

    private void copyElements(String type, byte[] key, Draft draft) {
        switch (type) {
            case "hash" -> scan("HSCAN", 2, key, draft, (field, value) -> draft.addElement("HSET", field, value));
            case "set" -> scan("SSCAN", 1, key, draft, (member, same) -> draft.addElement("SADD", member));
            case "zset" -> scan("ZSCAN", 2, key, draft, (member, score) -> draft.addElement("ZADD", score, member));
            case "list" -> copyList(key, draft);
            case "stream" -> new StreamCopier(source, key, draft).copy();
            default -> throw new KeyException("the type " + type + " belongs to a Redis module");
        }
    }

    /** Scans a collection whose elements have {@code width} items, and passes each element's first and last item. */
    private void scan(String command, int width, byte[] key, Draft draft, BiConsumer<Object, Object> action) {
        String cursor = "0";
        do {
            List<Object> reply = list(source.call(command, key, cursor, "COUNT", draft.nextCount()));
            cursor = text(reply.get(0));
            List<Object> items = list(reply.get(1));
            for (int i = 0; i < items.size(); i += width) {
                action.accept(items.get(i), items.get(i + width - 1));
            }
        } while (!cursor.equals("0"));
    }

    private void copyList(byte[] key, Draft draft) {
        // The length is read once, so that the copy ends even if a client keeps appending.
        long length = number(source.call("LLEN", key));
        for (long from = 0; from < length; ) {
            long end = Math.min(length, from + draft.nextCount());
            list(source.call("LRANGE", key, from, end - 1)).forEach(element -> draft.addElement("RPUSH", element));
            from = end;
        }
    }
}
