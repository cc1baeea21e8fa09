package io.elastickv.embedded.internal.shared;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import java.nio.ByteBuffer;

/**
 * Builds the keys of the directory, which lets the cluster list its queues, sets and sorted sets without scanning the
 * store. Each of these objects has one directory entry in its own slot. The entry's value is the key of the object's
 * head, which is the entry that describes the object. The transaction that creates the head also writes the directory
 * entry. A directory entry whose head no longer exists is ignored.
 */
public final class Directory {
    public static final byte QUEUE = 'q';
    public static final byte SET = 's';
    public static final byte SORTED_SET = 'z';

    private Directory() {}

    /** Returns the key of the directory entry for an object whose head is stored under {@code headKey}. */
    public static Bytes key(byte kind, String name, Bytes headKey) {
        byte[] text = name.getBytes(UTF_8);
        return HiddenKeys.of(
                HiddenKeys.DIRECTORY,
                KeySlot.of(headKey),
                ByteBuffer.allocate(1 + text.length).put(kind).put(text).array());
    }

    /** Returns the kind of object to which a directory entry belongs. */
    public static byte kindOf(Bytes key) {
        return HiddenKeys.nameOf(key)[0];
    }

    /** Returns the name of the object to which a directory entry belongs. */
    public static String nameOf(Bytes key) {
        byte[] kindAndName = HiddenKeys.nameOf(key);
        return new String(kindAndName, 1, kindAndName.length - 1, UTF_8);
    }
}
