package io.elastickv.embedded.internal.storage;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

final class KeyIndexTest {
    private static final int FIRST = 100;
    private static final int LAST = 383;
    private static final List<String> MAPS = List.of("ekv:map:a:", "ekv:map:ab:", "ekv:map:b:");

    private record Key(int slot, String text) {}

    private final SplittableRandom random = new SplittableRandom(1);
    private final NavigableSet<Key> model =
            new TreeSet<>(Comparator.comparingInt(Key::slot).thenComparing(Key::text));

    @Test
    void aMapIsLookedForInJustTheSlotsThatHaveItsKeysOverSplitsAndMerges() {
        KeyIndex index = new KeyIndex(FIRST, LAST);
        for (int round = 0; round < 100; round++) {
            for (int i = 0; i < 30; i++) {
                addOrRemove(index);
            }
            int at = random.nextInt(FIRST + 1, LAST + 1);
            KeyIndex right = new KeyIndex(at, LAST);
            index.moveTo(right, at, LAST);
            check(index, FIRST, at - 1);
            check(right, at, LAST);

            KeyIndex whole = new KeyIndex(FIRST, LAST);
            index.moveTo(whole, FIRST, at - 1);
            right.moveTo(whole, at, LAST);
            index = whole;
            check(index, FIRST, LAST);
        }
        index.moveTo(null, FIRST, LAST);
        model.clear();
        check(index, FIRST, LAST);
    }

    @Test
    void aPrefixThatEndsWithinANameFindsAllMapsThatBeginSo() {
        KeyIndex index = new KeyIndex(FIRST, LAST);
        List.of("ekv:map:a:1", "ekv:map:ab:1", "ekv:map:abc", "ekv:map:b:1")
                .forEach(key -> index.changed(LAST, key.getBytes(UTF_8), 1));
        assertThat(keys(index, FIRST, LAST, "ekv:map:a")).containsExactly("ekv:map:a:1", "ekv:map:ab:1", "ekv:map:abc");
    }

    private void addOrRemove(KeyIndex index) {
        Key key = new Key(random.nextInt(FIRST, LAST + 1), MAPS.get(random.nextInt(MAPS.size())) + random.nextInt(2));
        Key present = random.nextInt(5) < 2 ? model.ceiling(key) : null;
        if (present != null) {
            model.remove(present);
            index.changed(present.slot, present.text.getBytes(UTF_8), -1);
        } else if (model.add(key)) {
            index.changed(key.slot, key.text.getBytes(UTF_8), 1);
        }
    }

    private void check(KeyIndex index, int first, int last) {
        for (String map : MAPS) {
            List<Key> expected = model.stream()
                    .filter(key -> key.slot >= first && key.slot <= last && key.text.startsWith(map))
                    .toList();
            assertThat(keys(index, first, last, map))
                    .isEqualTo(expected.stream().map(Key::text).toList());

            byte[] prefix = map.getBytes(UTF_8);
            List<Integer> visited = new ArrayList<>();
            for (int slot = index.nextSlot(first, prefix); slot <= LAST; slot = index.nextSlot(slot + 1, prefix)) {
                visited.add(slot);
            }
            assertThat(visited)
                    .isEqualTo(expected.stream().map(Key::slot).distinct().toList());
        }
    }

    private static List<String> keys(KeyIndex index, int first, int last, String prefix) {
        return index.keys(first, last, prefix.getBytes(UTF_8), Integer.MAX_VALUE).stream()
                .map(key -> new String(key, UTF_8))
                .toList();
    }
}
