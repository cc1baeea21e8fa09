package io.elastickv.cli.internal.redis;

import static io.elastickv.cli.internal.redis.Link.number;
import static io.elastickv.cli.internal.redis.Link.text;

import io.elastickv.api.Limits;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** Copies keys of one database, one at a time, over its own pair of connections. Not thread-safe. */
final class KeyCopier {

    /** The result of copying a key that was not skipped. */
    enum Outcome {
        COPIED,
        /** The target already has the key, and the key was left unchanged. */
        EXISTING,
        /** The key expired or was deleted in the source after the scan had found the key. */
        VANISHED
    }

    private static final long NO_KEY = -2;

    private final Link source;
    private final Link target;
    private final boolean replace;
    private final MemoryBudget memory;
    private final HashCopier hashes;
    private boolean reportsExpiryTimes = true;

    KeyCopier(Link source, Link target, boolean replace, MemoryBudget memory) {
        this.source = source;
        this.target = target;
        this.replace = replace;
        this.memory = memory;
        this.hashes = new HashCopier(source, target);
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
            long length = number(source.call("STRLEN", key));
            if (length > Limits.MAX_VALUE_BYTES) {
                throw new KeyException("too large: the string has more than " + Limits.MAX_VALUE_BYTES + " bytes");
            }
            return memory.spend(length, () -> copyString(key));
        }
        if (type.equals("none")) {
            return Outcome.VANISHED;
        }
        if (!replace && number(target.call("EXISTS", key)) == 1) {
            return Outcome.EXISTING;
        }
        Object usage = source.callIfPossible("MEMORY", "USAGE", key);
        long bytes = usage == null ? 0 : number(usage);
        return copyCollection(type, key, new Draft(target, key, bytes));
    }

    private Outcome copyCollection(String type, byte[] key, Draft draft) {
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

    /** Returns the key's expiry in the source as a Unix time, -1 if the key does not expire, or {@link #NO_KEY}. */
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
            case "hash" -> scan("HSCAN", key, draft, items -> hashes.copy(key, items, draft));
            case "set" -> scan("SSCAN", key, draft, items -> items.forEach(member -> draft.addElement("SADD", member)));
            case "zset" -> scan("ZSCAN", key, draft, items -> addScoredMembers(items, draft));
            case "list" -> copyList(key, draft);
            case "stream" -> new StreamCopier(source, key, draft, memory).copy();
            default ->
                throw new KeyException("the type " + type + " belongs to a Redis module, or is newer than Redis 7");
        }
    }

    private static void addScoredMembers(List<Object> items, Draft draft) {
        for (int i = 0; i < items.size(); i += 2) {
            draft.addElement("ZADD", items.get(i + 1), items.get(i));
        }
    }

    /** Scans a collection, and passes on the items of each reply. */
    private void scan(String command, byte[] key, Draft draft, Consumer<List<Object>> action) {
        String cursor = "0";
        do {
            PageReader page = new PageReader(memory, command.equals("SSCAN") ? 1 : 2, action);
            String from = cursor;
            cursor = draft.nextPage(count -> source.readPage(page, true, command, key, from, "COUNT", count));
        } while (!cursor.equals("0"));
    }

    private void copyList(byte[] key, Draft draft) {
        // The length is read once, so that the copy ends even if a client keeps appending.
        long length = number(source.call("LLEN", key));
        for (long from = 0; from < length; ) {
            long start = from;
            PageReader page =
                    new PageReader(memory, 1, items -> items.forEach(item -> draft.addElement("RPUSH", item)));
            from = draft.nextPage(count -> {
                long end = Math.min(length, start + count);
                source.readPage(page, false, "LRANGE", key, start, end - 1);
                return end;
            });
        }
    }
}
