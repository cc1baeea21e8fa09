package io.elastickv.embedded.internal.shared;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import java.util.UUID;

/** Derives a short key in the same slot as another key, so that one atomic batch can change both keys. */
public final class SlotTags {
    /** For each slot, the smallest positive number whose decimal digits, used as a key, hash to that slot. */
    private static final int[] TAGS = findTags();

    private SlotTags() {}

    /**
     * Returns a short key in the same slot as {@code storeKey}. The key consists of a hash tag that selects the slot,
     * followed by a digest of {@code storeKey}.
     */
    public static String companionOf(Bytes storeKey) {
        return "{" + TAGS[KeySlot.of(storeKey)] + "}" + UUID.nameUUIDFromBytes(storeKey.toByteArray());
    }

    private static int[] findTags() {
        int[] tags = new int[KeySlot.COUNT];
        int found = 0;
        for (int tag = 1; found < tags.length; tag++) {
            int slot = KeySlot.of(Integer.toString(tag).getBytes(UTF_8));
            if (tags[slot] == 0) {
                tags[slot] = tag;
                found++;
            }
        }
        return tags;
    }
}
