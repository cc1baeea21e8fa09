package io.elastickv.embedded.internal.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.api.KeySlot;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;

/** The few keys for which all clients contend, and their assignment to groups. */
final class Keys {

    static final int MAX_GROUPS = 3;
    static final int SLOTS_PER_GROUP = 64;

    /** The way in which a key is used, which determines how its history is checked. */
    enum Use {
        /** Clients put, compare-and-set, delete and get the key. */
        REGISTER,
        /** Like {@link #REGISTER}, but the values expire. */
        MAY_EXPIRE,
        /** Clients increment and get the key. */
        COUNTER,
        /** Clients always write the key together with a second key. */
        PAIR,
        /** The key is the prefix of a {@link Partition}. */
        PARTITION
    }

    /**
     * A key and its use.
     *
     * @param twin the second key of a pair
     * @param slot the slot of both keys
     */
    record Key(int group, Use use, String name, byte[] bytes, byte[] twin, int slot) {}

    private static final List<List<Key>> BY_GROUP = new ArrayList<>();

    /**
     * The keys for scenarios in which shards split, merge and move. These keys are spread over the whole slot range.
     */
    static final List<Key> EVERYWHERE;

    static {
        for (int group = 0; group < MAX_GROUPS; group++) {
            List<Key> keys = new ArrayList<>();
            for (Use use : EnumSet.range(Use.REGISTER, Use.PAIR)) {
                int count = use == Use.PAIR ? 1 : use == Use.REGISTER ? 4 : 2;
                for (int i = 0; count > 0; i++) {
                    String tag = "{" + use.name().charAt(0) + i + "}";
                    byte[] bytes = (tag + "a").getBytes(UTF_8);
                    if (KeySlot.of(bytes) / SLOTS_PER_GROUP == group) {
                        keys.add(key(group, use, tag));
                        count--;
                    }
                }
            }
            BY_GROUP.add(List.copyOf(keys));
        }
        List<Key> everywhere = new ArrayList<>();
        for (Use use : EnumSet.range(Use.REGISTER, Use.PAIR)) {
            int count = use == Use.REGISTER ? 5 : use == Use.COUNTER ? 3 : 2;
            for (int i = 0; i < count; i++) {
                everywhere.add(key(0, use, "{" + use.name().charAt(0) + i + "}"));
            }
        }
        EVERYWHERE = List.copyOf(everywhere);
    }

    private static Key key(int group, Use use, String tag) {
        byte[] bytes = (tag + "a").getBytes(UTF_8);
        return new Key(group, use, group + ":" + tag + "a", bytes, (tag + "b").getBytes(UTF_8), KeySlot.of(bytes));
    }

    private Keys() {}

    static List<Key> of(int group) {
        return BY_GROUP.get(group);
    }

    static int firstSlot(int group) {
        return group * SLOTS_PER_GROUP;
    }

    static int lastSlot(int group) {
        return firstSlot(group) + SLOTS_PER_GROUP - 1;
    }
}
