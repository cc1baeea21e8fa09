package io.elastickv.rocksdb.internal.store;

import io.elastickv.embedded.internal.codec.ByteWriter;
import io.elastickv.embedded.internal.common.ReservedKeys;
import io.elastickv.embedded.internal.storage.checkpoint.CheckpointInput;
import io.elastickv.embedded.internal.storage.engine.EntryInfo;
import java.io.IOException;
import java.util.Arrays;

/** The counters of a set of entries. Not thread-safe. */
final class Counts {
    long keys;
    long systemKeys;

    /** The application's keys that do not sort before the system keys. Such keys are rare. */
    long highKeys;

    long expiringKeys;

    /** The total length of the keys and values. */
    long bytes;

    /** Adds an entry if {@code sign} is 1, and subtracts the entry if {@code sign} is -1. */
    void add(byte[] key, EntryInfo entry, int sign) {
        keys += sign;
        if (ReservedKeys.isSystem(key)) {
            systemKeys += sign;
        } else if (Arrays.compareUnsigned(key, ReservedKeys.SYSTEM_KEYS.from()) >= 0) {
            highKeys += sign;
        }
        expiringKeys += entry.expiresAtMillis() == 0 ? 0 : sign;
        bytes += sign * ((long) key.length + entry.valueLength());
    }

    void add(Counts other, int sign) {
        keys += sign * other.keys;
        systemKeys += sign * other.systemKeys;
        highKeys += sign * other.highKeys;
        expiringKeys += sign * other.expiringKeys;
        bytes += sign * other.bytes;
    }

    void writeTo(ByteWriter out) {
        out.putVarint(keys)
                .putVarint(systemKeys)
                .putVarint(highKeys)
                .putVarint(expiringKeys)
                .putVarint(bytes);
    }

    void read(CheckpointInput in) throws IOException {
        keys = in.getNumber(Long.MAX_VALUE);
        systemKeys = in.getNumber(keys);
        highKeys = in.getNumber(keys);
        expiringKeys = in.getNumber(keys);
        bytes = in.getNumber(Long.MAX_VALUE);
    }
}
