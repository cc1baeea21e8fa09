package io.elastickv.embedded.internal.collection;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.internal.collection.SortedSetValue.Scored;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@link SetValue} and {@link SortedSetValue}. */
class SetValuesTest {
    private static final Bytes KEY = Bytes.utf8("set");

    private final MemoryTransaction store = new MemoryTransaction();

    private static byte[] utf8(String text) {
        return text.getBytes(UTF_8);
    }

    private static String describe(Scored scored) {
        return new String(scored.member(), UTF_8) + "=" + scored.score();
    }

    @Test
    void aSmallSetOfIntegersIsInNumericOrder() {
        SetValue set = SetValue.findOrCreate(store.keyspace(), KEY);
        List.of("10", "-3", "9", "10", "-9223372036854775808").forEach(member -> set.add(utf8(member)));
        List<String> members = new ArrayList<>();
        set.scan(0, 1, member -> members.add(new String(member, UTF_8)));
        assertThat(members).containsExactly("-9223372036854775808", "-3", "9", "10");
        IntStream.range(100, 608).forEach(i -> set.add(utf8("" + i)));
        assertThat(set.encoding()).isEqualTo("intset");
        set.add(utf8("0"));
        assertThat(set.encoding()).isEqualTo("hashtable");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "01", "+1", "-0", "1.0", "9223372036854775808", "a"})
    void otherMembersEndTheNumericOrder(String member) {
        SetValue set = SetValue.findOrCreate(store.keyspace(), KEY);
        set.add(utf8(member));
        assertThat(set.encoding()).isEqualTo("hashtable");
    }

    @Test
    void poppingReturnsEachMemberOnce() {
        store.run(keyspace -> IntStream.range(0, 2_000)
                .forEach(i -> SetValue.findOrCreate(keyspace, KEY).add(utf8("m" + i))));
        Random random = new Random(1);
        List<Bytes> popped = new ArrayList<>();
        for (int i = 0; i < 29; i++) {
            store.run(keyspace -> SetValue.findOrCreate(keyspace, KEY)
                    .pop(70, random)
                    .forEach(member -> popped.add(Bytes.copyOf(member))));
        }
        assertThat(popped).hasSize(2_000).doesNotHaveDuplicates();
        assertThat(store.values).doesNotContainKey(KEY);
    }

    @ParameterizedTest
    @ValueSource(ints = {20, 1_500})
    void aSortedSetBehavesLikeASortedList(int members) {
        Random random = new Random(members);
        double[] special = {
            Double.NEGATIVE_INFINITY,
            -Double.MAX_VALUE,
            -Double.MIN_VALUE,
            0,
            Double.MIN_VALUE,
            Double.POSITIVE_INFINITY
        };
        Map<String, Double> model = new HashMap<>();
        for (int run = 0; run < 100; run++) {
            store.run(keyspace -> {
                SortedSetValue set = SortedSetValue.findOrCreate(keyspace, KEY);
                for (int i = 0; i < 50; i++) {
                    String member = "m" + random.nextInt(members);
                    double score = random.nextBoolean() ? special[random.nextInt(6)] : random.nextInt(40) - 20;
                    if (random.nextInt(4) == 0) {
                        assertThat(set.remove(utf8(member))).isEqualTo(model.remove(member) != null);
                    } else {
                        assertThat(set.put(utf8(member), score)).isEqualTo(model.put(member, score));
                    }
                }
                double bound = special[random.nextInt(6)];
                assertThat(set.rankOfScore(bound, false))
                        .isEqualTo(model.values().stream()
                                .filter(score -> score < bound)
                                .count());
                assertThat(set.rankOfScore(bound, true))
                        .isEqualTo(model.values().stream()
                                .filter(score -> score <= bound)
                                .count());
                List<String> sorted = new ArrayList<>(model.keySet());
                sorted.sort(Comparator.<String, Double>comparing(model::get).thenComparing(Comparator.naturalOrder()));
                int index = random.nextInt(sorted.size());
                assertThat(set.rank(utf8(sorted.get(index)))).isEqualTo(index);
                boolean highest = random.nextBoolean();
                if (highest) {
                    Collections.reverse(sorted);
                }
                assertThat(set.pop(3, highest).stream().map(SetValuesTest::describe))
                        .containsExactlyElementsOf(sorted.stream()
                                .limit(3)
                                .map(member -> member + "=" + model.remove(member))
                                .toList());
            });
        }
        store.assertNoLeakedPages(KEY);
    }

    @Test
    void negativeZeroEqualsZeroAndKeepsItsSignOnlyInALargeSet() {
        SortedSetValue set = SortedSetValue.findOrCreate(store.keyspace(), KEY);
        set.put(utf8("a"), -0.0);
        set.put(new byte[65], -1);
        set.put(utf8("b"), -0.0);
        set.put(utf8("b"), 0.0);
        assertThat(set.encoding()).isEqualTo("skiplist");
        assertThat(List.of(describe(set.at(1)), describe(set.at(2)))).containsExactly("a=0.0", "b=-0.0");
        assertThat(set.rankOfScore(-0.0, true) - set.rankOfScore(0.0, false)).isEqualTo(2);
        assertThatThrownBy(() -> set.put(utf8("c"), Double.NaN)).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void membersWithEqualScoresAreBoundedByTheirBytes() {
        SortedSetValue set = SortedSetValue.findOrCreate(store.keyspace(), KEY);
        List.of("", "a", "a\0", "b").forEach(member -> set.put(utf8(member), 5));
        assertThat(set.rankOfMember(utf8("a"), false)).isEqualTo(1);
        assertThat(set.rankOfMember(utf8("a"), true)).isEqualTo(2);
        assertThat(set.rankOfMember(utf8("c"), false)).isEqualTo(4);
    }
}
