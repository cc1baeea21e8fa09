package io.elastickv.cli.internal.redis;

import static io.elastickv.cli.internal.redis.Link.list;
import static io.elastickv.cli.internal.redis.Link.number;

import java.util.ArrayList;
import java.util.List;

/** Copies the fields of hashes with their expiry times, which Redis has since version 7.4. Not thread-safe. */
final class HashCopier {

    private static final long NO_EXPIRY = -1;
    private static final long NO_FIELD = -2;

    private final Link source;
    private final Link target;
    private boolean sourceHasExpiry = true;
    private boolean targetChecked;

    HashCopier(Link source, Link target) {
        this.source = source;
        this.target = target;
    }

    /**
     * Adds one page of a hash to a draft.
     *
     * @param items alternating fields and values
     * @throws KeyException if a field expires and the target cannot store that expiry
     */
    void copy(byte[] key, List<Object> items, Draft draft) {
        List<Object> times = expiryTimes(key, items);
        for (int i = 0; i < items.size(); i += 2) {
            long expiresAt = times.isEmpty() ? NO_EXPIRY : number(times.get(i / 2));
            if (expiresAt == NO_FIELD) {
                continue; // The field has expired or was deleted since the page was read.
            }
            draft.addElement("HSET", items.get(i), items.get(i + 1));
            if (expiresAt != NO_EXPIRY) {
                checkTarget(draft);
                draft.addCommand(List.of("HPEXPIREAT", draft.name(), expiresAt, "FIELDS", 1, items.get(i)));
            }
        }
    }

    /** Returns the expiry time of each field, or an empty list if fields cannot expire in the source. */
    private List<Object> expiryTimes(byte[] key, List<Object> items) {
        if (!sourceHasExpiry || items.isEmpty()) {
            return List.of();
        }
        List<Object> command = new ArrayList<>(List.of("HPEXPIRETIME", key, "FIELDS", items.size() / 2));
        for (int i = 0; i < items.size(); i += 2) {
            command.add(items.get(i));
        }
        Object times = source.callIfPossible(command.toArray());
        if (times == null && mayHaveExpiringFields()) {
            times = source.callIfKnown(command.toArray()); // A missing permission now stops the copy.
        }
        sourceHasExpiry = times != null;
        if (times != null && list(times).isEmpty()) {
            throw new KeyException("the key was deleted during the copy");
        }
        return list(times);
    }

    private void checkTarget(Draft draft) {
        if (!targetChecked && target.callIfKnown("HPEXPIRETIME", draft.name(), "FIELDS", 1, "any") == null) {
            throw new KeyException("the hash has fields with their own expiry, which the target does not support;"
                    + " store those fields as separate keys, or remove their expiry with HPERSIST");
        }
        targetChecked = true;
    }

    private boolean mayHaveExpiringFields() {
        String keyspace = Link.text(source.callIfPossible("INFO", "keyspace"));
        return !keyspace.contains("subexpiry=0") || keyspace.matches("(?s).*subexpiry=[1-9].*");
    }
}
