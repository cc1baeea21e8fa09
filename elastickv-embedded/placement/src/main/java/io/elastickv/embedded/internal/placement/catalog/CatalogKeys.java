package io.elastickv.embedded.internal.placement.catalog;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.api.KeySlot;

/**
 * The keys of the catalog's records. All keys hash to the same slot, so that one atomic batch can change any of the
 * records.
 */
public final class CatalogKeys {

    /** The hash tag with which every key starts. */
    public static final String PREFIX = "{c}";

    /**
     * The key of the record that holds the catalog's revision. Every change to the catalog also rewrites this record,
     * and succeeds only if the record still has the value that the writer last read.
     */
    public static final String REVISION = PREFIX + "revision";

    /** The slot to which all keys hash. */
    public static final int SLOT = KeySlot.of(PREFIX.getBytes(UTF_8));

    static final String SETTINGS = PREFIX + "settings";
    static final String COUNTERS = PREFIX + "counters";
    static final String SELF = PREFIX + "self";
    static final String NODE = PREFIX + "node/";
    static final String SHARD = PREFIX + "shard/";
    static final String OPERATION = PREFIX + "op/";
    static final String PAST = PREFIX + "past/";
    /**
     * The key prefix of the records for shards that no longer exist because of a merge (see {@link Tombstone}). The
     * word "grave" is part of the released format and must not change.
     */
    static final String TOMBSTONE = PREFIX + "grave/";

    private CatalogKeys() {}

    static String node(String name) {
        return NODE + name;
    }

    static String shard(int id) {
        return SHARD + padded(id, 6);
    }

    static String operation(long id) {
        return OPERATION + padded(id, 12);
    }

    static String past(long id) {
        return PAST + padded(id, 12);
    }

    static String tombstone(int shard) {
        return TOMBSTONE + padded(shard, 6);
    }

    private static String padded(long number, int digits) {
        String text = Long.toString(number);
        return "0".repeat(Math.max(0, digits - text.length())) + text;
    }
}
