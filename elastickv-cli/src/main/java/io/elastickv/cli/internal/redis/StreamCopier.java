package io.elastickv.cli.internal.redis;

import static io.elastickv.cli.internal.redis.Link.list;
import static io.elastickv.cli.internal.redis.Link.map;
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

    StreamCopier(Link source, byte[] key, Draft draft) {
        this.source = source;
        this.key = key;
        this.draft = draft;
    }

    void copy() {
        // The groups are read first, so that no group has advanced beyond the copied entries if the stream is in use.
        List<Object> groups = list(source.call("XINFO", "GROUPS", key));
        Map<String, Object> stream = map(source.call("XINFO", "STREAM", key));
        String lastId = text(stream.get("last-generated-id"));
        // Creating a group is the only way to create a stream without adding an entry.
        draft.addCommand(List.of("XGROUP", "CREATE", draft.name(), "new", "0", "MKSTREAM"));
        draft.addCommand(List.of("XGROUP", "DESTROY", draft.name(), "new"));
        copyEntries(lastId);
        List<Object> setId = new ArrayList<>(List.of("XSETID", draft.name(), lastId));
        addOption(setId, "ENTRIESADDED", stream.get("entries-added"));
        addOption(setId, "MAXDELETEDID", stream.get("max-deleted-entry-id"));
        draft.addCommand(setId);
        groups.forEach(group -> copyGroup(map(group)));
    }

    private void copyEntries(String lastId) {
        for (String from = "-"; from != null; ) {
            List<Object> entries = list(source.call("XRANGE", key, from, lastId, "COUNT", draft.nextCount()));
            for (Object entry : entries) {
                List<Object> add = new ArrayList<>(
                        List.of("XADD", draft.name(), list(entry).get(0)));
                add.addAll(list(list(entry).get(1)));
                draft.addCommand(add);
            }
            from = idAfter(entries);
        }
    }

    private void copyGroup(Map<String, Object> info) {
        Object group = Objects.requireNonNull(info.get("name"));
        List<Object> create =
                new ArrayList<>(List.of("XGROUP", "CREATE", draft.name(), group, text(info.get("last-delivered-id"))));
        addOption(create, "ENTRIESREAD", info.get("entries-read"));
        draft.addCommand(create);
        for (Object consumer : list(source.call("XINFO", "CONSUMERS", key, group))) {
            Object name = Objects.requireNonNull(map(consumer).get("name"));
            draft.addCommand(List.of("XGROUP", "CREATECONSUMER", draft.name(), group, name));
        }
        for (String from = "-"; from != null; ) {
            List<Object> pending = list(source.call("XPENDING", key, group, from, "+", PENDING_PER_REQUEST));
            for (Object item : pending) {
                List<Object> row = list(item); // The ID, the consumer, the idle time and the delivery count.
                List<Object> claim = new ArrayList<>(List.of("XCLAIM", draft.name(), group, row.get(1), 0, row.get(0)));
                claim.addAll(List.of("IDLE", row.get(2), "RETRYCOUNT", row.get(3), "FORCE", "JUSTID"));
                draft.addCommand(claim);
            }
            from = idAfter(pending);
        }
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
