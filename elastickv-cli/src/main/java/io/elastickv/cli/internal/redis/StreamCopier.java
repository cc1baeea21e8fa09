package io.elastickv.cli.internal.redis;

import static io.elastickv.cli.internal.redis.Link.list;
import static io.elastickv.cli.internal.redis.Link.map;
import static io.elastickv.cli.internal.redis.Link.number;
import static io.elastickv.cli.internal.redis.Link.text;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Copies one stream into a {@link Draft}: the entries, the counters, the consumer groups and the pending entries. */
final class StreamCopier {

    private static final int PENDING_PER_REQUEST = 500;

    private final Link source;
    private final byte[] key;
    private final Draft draft;
    private final MemoryBudget memory;
    private @Nullable String nextId = "-";
    private long count;

    StreamCopier(Link source, byte[] key, Draft draft, MemoryBudget memory) {
        this.memory = memory;
        this.source = source;
        this.key = key;
        this.draft = draft;
    }

    void copy() {
        // The groups are read first, so that no group has advanced beyond the copied entries if the stream is in use.
        List<Map<String, Object>> groups = list(source.call("XINFO", "GROUPS", key)).stream()
                .map(Link::map)
                .toList();
        // Creating a group is the only way to create a stream without adding an entry.
        draft.addCommand(List.of("XGROUP", "CREATE", draft.name(), "new", "0", "MKSTREAM"));
        draft.addCommand(List.of("XGROUP", "DESTROY", draft.name(), "new"));
        groups.forEach(group -> copyGroup(nameOf(group)));
        Map<String, Object> stream = memory.spend(Long.MAX_VALUE, this::readCounters);
        if (number(stream.getOrDefault("iids-tracked", 0L)) > 0) {
            throw new KeyException("the stream remembers the IDs of idempotent producers, which cannot be copied;"
                    + " stop the producers, and repeat the command after the stream's idmp-duration");
        }
        String lastId = text(stream.get("last-generated-id"));
        long entries = copyEntries(lastId);
        List<Object> setId = new ArrayList<>(List.of("XSETID", draft.name(), lastId));
        addOption(setId, "ENTRIESADDED", stream.getOrDefault("entries-added", entries));
        addOption(setId, "MAXDELETEDID", stream.get("max-deleted-entry-id"));
        draft.addCommand(setId);
        for (Map<String, Object> group : groups) {
            List<Object> position = new ArrayList<>(
                    List.of("XGROUP", "SETID", draft.name(), nameOf(group), text(group.get("last-delivered-id"))));
            addOption(position, "ENTRIESREAD", group.get("entries-read"));
            draft.addCommand(position);
        }
    }

    /** Copies the entries up to an ID, and returns their number. */
    private long copyEntries(String lastId) {
        while (nextId != null) {
            // The draft's average also covers the small commands for the groups, so it may underestimate the entries.
            long limit = count + 1;
            String from = nextId;
            nextId = null;
            PageReader page = new PageReader(memory, 1, this::addEntries);
            draft.nextPage(
                    size -> source.readPage(page, false, "XRANGE", key, from, lastId, "COUNT", Math.min(size, limit)));
        }
        return count;
    }

    private void addEntries(List<Object> entries) {
        for (Object entry : entries) {
            List<Object> add =
                    new ArrayList<>(List.of("XADD", draft.name(), list(entry).get(0)));
            add.addAll(list(list(entry).get(1)));
            draft.addCommand(add);
        }
        count += entries.size();
        nextId = idAfter(entries);
    }

    /** Returns the stream's counters without its first and last entry, which may be large. */
    private Map<String, Object> readCounters() {
        Map<String, Object> stream = map(source.call("XINFO", "STREAM", key));
        stream.remove("first-entry");
        stream.remove("last-entry");
        return stream;
    }

    /**
     * Copies a group's consumers and pending entries while the draft is still empty. {@code XCLAIM} ignores an ID that
     * the stream lacks, but a pending message may have been deleted or trimmed. Each pending entry therefore gets a
     * placeholder message, and the stream is emptied again afterwards.
     */
    private void copyGroup(Object group) {
        draft.addCommand(List.of("XGROUP", "CREATE", draft.name(), group, "0"));
        for (Object consumer : list(source.call("XINFO", "CONSUMERS", key, group))) {
            draft.addCommand(List.of("XGROUP", "CREATECONSUMER", draft.name(), group, nameOf(map(consumer))));
        }
        for (String from = "-"; from != null; ) {
            List<Object> pending = list(source.call("XPENDING", key, group, from, "+", PENDING_PER_REQUEST));
            pending.forEach(row -> copyPending(group, list(row)));
            if (!pending.isEmpty()) {
                draft.addCommand(List.of("XTRIM", draft.name(), "MAXLEN", 0));
            }
            from = idAfter(pending);
        }
        draft.addCommand(List.of("XSETID", draft.name(), "0-0"));
    }

    /** Copies a row of {@code XPENDING}, which has the ID, the consumer, the idle time and the delivery count. */
    private void copyPending(Object group, List<Object> row) {
        if (number(row.get(2)) < 0) {
            throw new KeyException("the stream has a message that XNACK has released, which cannot be copied;"
                    + " claim or acknowledge the message, and repeat the command");
        }
        draft.addCommand(List.of("XADD", draft.name(), row.get(0), "placeholder", ""));
        List<Object> claim = new ArrayList<>(List.of("XCLAIM", draft.name(), group, row.get(1), 0, row.get(0)));
        claim.addAll(List.of("IDLE", row.get(2), "RETRYCOUNT", row.get(3), "FORCE", "JUSTID"));
        draft.addCommand(claim);
    }

    private static Object nameOf(Map<String, Object> info) {
        return Objects.requireNonNull(info.get("name"));
    }

    /** Adds an option unless its value is null. Redis before version 7 does not report the counters of a stream. */
    private static void addOption(List<Object> command, String option, @Nullable Object value) {
        if (value != null) {
            command.addAll(List.of(option, value));
        }
    }

    /**
     * Returns the stream ID at which to continue after a reply of {@code XRANGE} or {@code XPENDING}, which is the
     * reply's last ID plus one. Returns null if the reply is empty or ends with the greatest possible ID. The addition
     * is needed because, before version 6.2, Redis cannot start a range just after a given ID.
     */
    private static @Nullable String idAfter(List<Object> rows) {
        if (rows.isEmpty()) {
            return null;
        }
        String[] parts = text(list(rows.get(rows.size() - 1)).get(0)).split("-", 2);
        long sequence = Long.parseUnsignedLong(parts[1]) + 1;
        if (sequence != 0) {
            return parts[0] + "-" + Long.toUnsignedString(sequence);
        }
        long millis = Long.parseUnsignedLong(parts[0]) + 1;
        return millis == 0 ? null : Long.toUnsignedString(millis) + "-0";
    }
}
