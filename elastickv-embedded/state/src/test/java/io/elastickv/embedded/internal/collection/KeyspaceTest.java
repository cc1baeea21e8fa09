package io.elastickv.embedded.internal.collection;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.api.Bytes;
import io.elastickv.api.Expiry;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import java.security.MessageDigest;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the life cycle of keys in a {@link Keyspace}, the stored format, and the handling of damaged bytes. */
class KeyspaceTest {
    private static final Bytes KEY = Bytes.utf8("{a}1");
    private static final Bytes SAME_SLOT = Bytes.utf8("{a}2");
    private static final Bytes OTHER_SLOT = Bytes.utf8("{b}");
    private static final Expiry EXPIRY = Expiry.at(Instant.ofEpochSecond(5_000_000_000L));

    private final MemoryTransaction store = new MemoryTransaction();

    private static byte[] member(int number) {
        return ("m" + number + (number == 77 ? "x".repeat(600) : "")).getBytes(UTF_8);
    }

    private void fill(int members) {
        store.run(keyspace -> {
            IntStream.range(0, members)
                    .forEach(i -> SortedSetValue.findOrCreate(keyspace, KEY).put(member(i), i));
            keyspace.expire(KEY, EXPIRY);
        });
    }

    private void assertFilled(Bytes key, int members) {
        store.sweep();
        Keyspace keyspace = store.keyspace();
        SortedSetValue set = SortedSetValue.findOrCreate(keyspace, key);
        assertThat(IntStream.range(0, members)).allMatch(i -> set.rank(member(i)) == i);
        assertThat(set.size()).isEqualTo(members);
        assertThat(keyspace.expiry(key)).isEqualTo(EXPIRY);
    }

    @Test
    void nothingIsWrittenBeforeTheFlush() {
        fill(1_000);
        Map<Bytes, Bytes> before = Map.copyOf(store.values);
        Keyspace keyspace = store.keyspace();
        SortedSetValue.findOrCreate(keyspace, KEY).removeRange(1, 900);
        keyspace.rename(KEY, OTHER_SLOT);
        keyspace.putString(SAME_SLOT, KEY, Expiry.never());
        assertThat(keyspace.type(KEY)).isNull();
        assertThat(keyspace.type(OTHER_SLOT)).isEqualTo(ValueType.SORTED_SET);
        assertThat(store.values).isEqualTo(before);
    }

    @Test
    void deletingAndExpiringTouchOnlyTheHead() {
        fill(1_000);
        store.run(keyspace -> assertThat(keyspace.expire(KEY, Expiry.never())).isTrue());
        assertThat(List.of(store.reads, store.writes)).containsExactly(0, 1);
        store.run(keyspace -> assertThat(keyspace.delete(KEY)).isTrue());
        assertThat(List.of(store.reads, store.writes)).containsExactly(0, 1);
        store.sweep();
        assertThat(store.values).isEmpty();
    }

    @Test
    void anEmptiedCollectionLosesItsTypeAndItsExpiry() {
        fill(1_000);
        store.run(keyspace -> {
            SortedSetValue.findOrCreate(keyspace, KEY).pop(1_000, false);
            assertThat(keyspace.exists(KEY)).isFalse();
            SetValue.findOrCreate(keyspace, KEY).add(member(1));
        });
        assertThat(store.keyspace().expiry(KEY)).isEqualTo(Expiry.never());
        assertThatThrownBy(() -> store.keyspace().getString(KEY)).isInstanceOf(WrongTypeException.class);
        store.run(keyspace -> {
            SetValue.findOrCreate(keyspace, KEY).remove(member(1));
            SetValue.findOrCreate(keyspace, KEY);
        });
        store.sweep();
        assertThat(store.values).isEmpty();
    }

    @Test
    void onlyAStreamExistsWithoutElements() {
        store.run(keyspace -> {
            keyspace.findOrCreate(SAME_SLOT, ValueType.LIST);
            assertThat(keyspace.changeCount()).isZero();
            keyspace.findOrCreate(KEY, ValueType.STREAM);
        });
        assertThat(store.values).containsOnlyKeys(KEY);
    }

    @Test
    void renamingWithinASlotKeepsThePages() {
        fill(1_000);
        store.run(keyspace -> keyspace.rename(KEY, SAME_SLOT));
        assertThat(store.writes).isEqualTo(3);
        assertFilled(SAME_SLOT, 1_000);
        assertThat(store.values).doesNotContainKey(KEY);
    }

    @Test
    void renamingAcrossSlotsMovesThePages() {
        fill(1_000);
        store.run(keyspace -> keyspace.rename(KEY, OTHER_SLOT));
        assertFilled(OTHER_SLOT, 1_000);
        assertThat(store.values.keySet()).allMatch(key -> KeySlot.of(key) == KeySlot.of(OTHER_SLOT));
    }

    @Test
    void aCopyIsIndependentOfTheOriginal() {
        fill(1_000);
        store.run(keyspace -> {
            SortedSetValue original = SortedSetValue.findOrCreate(keyspace, KEY);
            original.removeRange(900, 1_000);
            keyspace.copy(KEY, SAME_SLOT);
            keyspace.flush();
            original.removeRange(500, 900);
        });
        assertFilled(KEY, 500);
        assertFilled(SAME_SLOT, 900);
    }

    @Test
    void aStringThatLooksLikeAHeadStaysAString() {
        fill(3);
        Bytes string = store.values.get(KEY);
        assertThat(Head.typeOf(SAME_SLOT, string)).isEqualTo(ValueType.STRING);
        for (int nesting = 0; nesting < 3; nesting++) {
            Bytes value = string;
            store.run(keyspace -> keyspace.putString(KEY, value, Expiry.keep()));
            assertThat(store.keyspace().getString(KEY)).isEqualTo(value);
            store.run(keyspace -> keyspace.rename(KEY, SAME_SLOT));
            assertThat(store.values.get(SAME_SLOT)).isEqualTo(value);
            store.run(keyspace -> keyspace.rename(SAME_SLOT, KEY));
            assertThat(store.keyspace().getString(KEY)).isEqualTo(value);
            string = store.values.get(KEY);
        }
    }

    @Test
    void aHeadCanBeGivenAnotherKeyOrId() {
        fill(1_000);
        Bytes head = Head.withId(SAME_SLOT, Head.rekey(KEY, SAME_SLOT, store.values.get(KEY)), 42);
        assertThat(Head.idOf(SAME_SLOT, head)).isEqualTo(42);
        assertThat(Head.size(SAME_SLOT, head)).isEqualTo(1_000);
    }

    private static String hex(Bytes bytes) {
        return HexFormat.of().formatHex(bytes.toByteArray());
    }

    @Test
    void theStoredBytesDoNotChange() throws Exception {
        fill(1);
        assertThat(hex(store.values.get(KEY)))
                .isEqualTo("ffe7656b7643c11d" + "0103" + "0000000000000000" + "d6c9812b" + "0000"
                        + "01010d00140080000000000000006d30" + "0101010c000d0004086d300000000000000000");
        fill(1_000);
        Bytes owner = store.keys(HiddenKeys.OWNER).get(0);
        assertThat(hex(store.values.get(owner))).isEqualTo("01047b617d31");
        var digest = MessageDigest.getInstance("SHA-256");
        new TreeMap<>(store.values).forEach((key, value) -> {
            digest.update(key.toByteArray());
            digest.update(value.toByteArray());
        });
        assertThat(HexFormat.of().formatHex(digest.digest()))
                .isEqualTo("97030f58e9ba941cba766656f37b3930b11cb4a349d039faf40bcb622fd12b06");
    }

    @Test
    void aMissingPageIsReportedAsDamage() {
        fill(1_000);
        store.keys(HiddenKeys.PAGE).forEach(store::delete);
        assertThatThrownBy(
                        () -> SortedSetValue.findOrCreate(store.keyspace(), KEY).at(5))
                .isInstanceOfSatisfying(
                        InvalidRequestException.class,
                        e -> assertThat(e.reason()).isEqualTo(InvalidRequestException.Reason.DAMAGED))
                .hasMessageContaining("a page is missing");
    }

    @ParameterizedTest
    @ValueSource(ints = {5, 400})
    @Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void damagedBytesCauseNoOtherExceptionAndNoEndlessLoop(int members) {
        fill(members);
        Map<Bytes, Bytes> intact = new TreeMap<>(store.values);
        List<Bytes> keys = List.copyOf(intact.keySet());
        Random random = new Random(members);
        int detected = 0;
        for (int i = 0; i < 2_000; i++) {
            store.values.clear();
            store.values.putAll(intact);
            Bytes key = random.nextBoolean() ? KEY : keys.get(random.nextInt(keys.size()));
            byte[] bytes = intact.get(key).toByteArray();
            int first = key.equals(KEY) ? Head.HEADER_BYTES : 0;
            int offset = first + random.nextInt(bytes.length - first);
            bytes[offset] = (byte) (random.nextBoolean() ? random.nextInt() : bytes[offset] + random.nextInt(5) - 2);
            store.values.put(key, Bytes.copyOf(bytes, 0, random.nextInt(10) == 0 ? offset : bytes.length));
            try {
                store.run(keyspace -> exercise(keyspace, random));
                store.sweep();
            } catch (InvalidRequestException e) {
                assertThat(e.reason()).isEqualTo(InvalidRequestException.Reason.DAMAGED);
                detected++;
            }
        }
        assertThat(detected).isGreaterThan(200);
    }

    private static void exercise(Keyspace keyspace, Random random) {
        keyspace.copy(KEY, OTHER_SLOT);
        SortedSetValue set = SortedSetValue.findOrCreate(keyspace, KEY);
        set.scan(0, 1_000, member -> {});
        set.put(member(3), 7.5);
        set.rank(member(4));
        set.sample(3, random);
        set.from(set.size() - 1, true).forEachRemaining(member -> {});
        set.removeRange(set.size() / 3, set.size() / 2);
        set.pop(2, true);
        keyspace.rename(KEY, SAME_SLOT);
    }
}
