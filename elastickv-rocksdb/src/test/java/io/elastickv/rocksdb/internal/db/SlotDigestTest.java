package io.elastickv.rocksdb.internal.db;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.storage.engine.EntryInfo;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SlotDigestTest {
    private static final EntryInfo SMALL = new EntryInfo(0, 0, 1);

    private final SlotDigests digests = new SlotDigests(100_000);

    /** Few different bytes make many keys prefixes of each other. */
    private static byte[] randomKey(Random random) {
        byte[] key = new byte[1 + random.nextInt(5) + (random.nextInt(50) == 0 ? 250 : 0)];
        for (int i = Math.max(0, key.length - 5); i < key.length; i++) {
            key[i] = (byte) (random.nextInt(3) * 0x7f);
        }
        return key;
    }

    private static EntryInfo randomEntry(Random random) {
        long expiry = random.nextBoolean() ? 0 : random.nextLong() >>> (1 + random.nextInt(62));
        return new EntryInfo(0, expiry, random.nextInt(1 << random.nextInt(25)));
    }

    private static byte[] key(int number) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4})
    void agreesWithASortedMap(int seed) {
        Random random = new Random(seed);
        Map<byte[], EntryInfo> model = new TreeMap<>(Arrays::compareUnsigned);
        for (int i = 0; i < 100; i++) {
            model.put(randomKey(random), randomEntry(random));
        }
        SlotDigest digest = digests.create();
        byte[] last = {};
        for (Map.Entry<byte[], EntryInfo> entry : model.entrySet()) {
            digest.append(last, entry.getKey(), entry.getValue());
            last = entry.getKey();
        }

        for (int step = 0; step < 20_000; step++) {
            byte[] key = randomKey(random);
            // The digest grows and shrinks in turns.
            EntryInfo entry = random.nextInt(10) < (step / 2_500 % 2 == 0 ? 8 : 1) ? randomEntry(random) : null;
            assertThat(digest.set(key, entry)).as("step %d", step).isEqualTo(model.get(key));
            model.compute(key, (unused, old) -> entry);
        }
        digest.drop();
        assertThat(digests.bytes()).isZero();
    }

    @Test
    void aDigestThatCannotHoldAnEntryAnswersNothing() {
        SlotDigest longKey = digests.create();
        longKey.set(new byte[256], SMALL);
        SlotDigest manyKeys = digests.create();
        for (int i = 0; i < SlotDigest.MAX_BYTES / 3; i++) {
            manyKeys.set(key(i), SMALL);
        }

        assertThat(longKey.set(key(1), null)).isEqualTo(SlotDigest.UNKNOWN);
        assertThat(manyKeys.set(key(1), null)).isEqualTo(SlotDigest.UNKNOWN);
        assertThat(digests.bytes()).isZero();
    }

    @Test
    void theDigestsStayWithinTheirMemory() {
        List<SlotDigest> all = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            all.add(digests.create());
        }
        for (int i = 0; i < 1_000; i++) {
            byte[] key = key(i);
            all.forEach(digest -> digest.set(key, SMALL));
        }

        assertThat(digests.bytes()).isBetween(90_000L, 101_000L);
        assertThat(all).anyMatch(digest -> SMALL.equals(digest.set(key(0), SMALL)));
        assertThat(all).noneMatch(digest -> digest.set(key(999), SMALL) == null);
    }
}
