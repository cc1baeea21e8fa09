package io.elastickv.embedded;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeyValueStore;
import io.elastickv.api.ReadConsistency;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;

/**
 * Writes a few hundred keys of different kinds, tracks the expected contents, and compares the expected contents with
 * the store. Any failed write fails the test, so the expected contents are always known exactly. Only one thread may
 * write at a time.
 */
final class ContentModel {

    private static final int KEYS = 150;
    private static final int COUNTERS = 5;
    private static final int LARGE_VALUES = 3;
    private static final int LARGE_BYTES = 30_000;

    private final SplittableRandom random;
    private final Map<String, Optional<Bytes>> content = new TreeMap<>();

    ContentModel(long seed) {
        this.random = new SplittableRandom(seed);
    }

    /** Performs {@code count} random writes. */
    void write(KeyValueStore store, int count) {
        Map<Bytes, Bytes> puts = new HashMap<>();
        for (int i = 0; i < count; i++) {
            int dice = random.nextInt(100);
            String name = "key-" + random.nextInt(KEYS);
            if (dice < 80) {
                byte[] value = new byte[random.nextInt(400)];
                random.nextBytes(value);
                puts.put(Bytes.utf8(name), Bytes.copyOf(value));
                content.put(name, Optional.of(Bytes.copyOf(value)));
            } else if (dice < 90) {
                store.putAll(puts);
                puts.clear();
                store.delete(Bytes.utf8(name));
                content.put(name, Optional.empty());
            } else if (dice < 98) {
                String counter = "counter-" + random.nextInt(COUNTERS);
                content.put(counter, Optional.of(Bytes.utf8("" + store.increment(Bytes.utf8(counter), 3))));
            } else {
                String large = "large-" + random.nextInt(LARGE_VALUES);
                byte[] value = new byte[LARGE_BYTES + random.nextInt(100)];
                random.nextBytes(value);
                store.put(Bytes.utf8(large), Bytes.copyOf(value));
                content.put(large, Optional.of(Bytes.copyOf(value)));
            }
        }
        if (!puts.isEmpty()) {
            store.putAll(puts);
        }
    }

    /** Returns the differences between the model and the values that {@code store} reads with {@code consistency}. */
    List<String> differences(KeyValueStore store, ReadConsistency consistency) {
        List<String> differences = new ArrayList<>();
        content.forEach((name, expected) -> {
            Optional<Bytes> found = store.get(Bytes.utf8(name), consistency).map(value -> value.value());
            if (!found.equals(expected)) {
                differences.add(name + " is " + found + ", expected " + expected);
            }
        });
        return differences;
    }

    /** Returns the number of keys that must exist. */
    long size() {
        return content.values().stream().filter(Optional::isPresent).count();
    }

    /** Returns a random key of the model. */
    Bytes someKey() {
        return Bytes.utf8("key-" + random.nextInt(KEYS));
    }
}
