package io.elastickv.embedded.internal.watch.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

final class PrefixIndexTest {
    private final SplittableRandom random = new SplittableRandom(1);

    @Test
    void findsWhatComparingWithEveryPrefixFinds() {
        for (int round = 0; round < 100; round++) {
            PrefixIndex<String> index = new PrefixIndex<>();
            Set<String> prefixes = new HashSet<>();
            for (int i = 0; i < round; i++) {
                String prefix = anyText();
                prefixes.add(prefix);
                index.put(bytes(prefix), prefix);
            }
            for (int i = 0; i < 50; i++) {
                String key = anyText();
                List<String> found = new ArrayList<>();
                index.forEachOf(bytes(key), found::add);
                assertThat(found)
                        .as("of %s among %s", key, prefixes)
                        .containsExactlyInAnyOrderElementsOf(
                                prefixes.stream().filter(key::startsWith).toList());
            }
        }
    }

    /** May be empty, and has bytes of both signs. */
    private String anyText() {
        StringBuilder text = new StringBuilder();
        random.ints(random.nextInt(6), 0, 3).forEach(letter -> text.append("abé".charAt(letter)));
        return text.toString();
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }
}
