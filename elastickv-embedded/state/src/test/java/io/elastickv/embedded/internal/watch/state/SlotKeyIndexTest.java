package io.elastickv.embedded.internal.watch.state;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.common.KeyInterval;
import io.elastickv.embedded.internal.servicestate.SlotKeyIndex;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Tests the indexes through which a range delete finds its waits and watches. */
final class SlotKeyIndexTest {

    @Test
    void findingARangeTakesFewComparisonsAmongManyKeys() {
        AtomicInteger comparisons = new AtomicInteger();
        SlotKeyIndex<Integer> index = new SlotKeyIndex<>((one, other) -> {
            comparisons.incrementAndGet();
            return Arrays.compareUnsigned(one, other);
        });
        for (int i = 0; i < 20_000; i++) {
            index.put(i % 2, Integer.toString(100_000 + i).getBytes(UTF_8), i);
        }
        comparisons.set(0);
        assertThat(index.within(1, KeyInterval.withPrefix("11234".getBytes(UTF_8))))
                .containsExactly(12_341, 12_343, 12_345, 12_347, 12_349);
        assertThat(comparisons.get()).isBetween(1, 200);
    }

    @Test
    void thePrefixesThatOverlapARangeAreFoundOnce() {
        SplittableRandom random = new SplittableRandom(1);
        PrefixIndex<byte[]> index = new PrefixIndex<>();
        for (int round = 0; round < 500; round++) {
            byte[] prefix = key(random);
            index.put(prefix, prefix);
            index.remove(key(random));
            KeyInterval keys = new KeyInterval(key(random), random.nextInt(9) == 0 ? null : key(random));
            List<byte[]> found = new ArrayList<>();
            index.forEachOverlapping(keys, found::add);
            assertThat(found)
                    .as("round %d", round)
                    .containsExactlyInAnyOrderElementsOf(index.values().stream()
                            .filter(each -> KeyInterval.withPrefix(each).overlaps(keys))
                            .toList());
        }
    }

    private static byte[] key(SplittableRandom random) {
        byte[] key = new byte[random.nextInt(4)];
        for (int i = 0; i < key.length; i++) {
            key[i] = (byte) random.nextInt(-1, 2);
        }
        return key;
    }
}
