package io.elastickv.api;

import static io.elastickv.api.OrderedCodecs.descending;
import static io.elastickv.api.OrderedCodecs.int32;
import static io.elastickv.api.OrderedCodecs.int64;
import static io.elastickv.api.OrderedCodecs.partitioned;
import static io.elastickv.api.OrderedCodecs.string;
import static io.elastickv.api.OrderedCodecs.tuple;
import static java.util.Comparator.comparing;
import static java.util.Comparator.naturalOrder;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatNullPointerException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.math.BigDecimal;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.Year;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class OrderedCodecsTest {
    private static final int[] CODE_POINTS = {0, 1, 2, 'a', 'z', '{', '|', '}', '~', 0x84, 0xffff, 0x1f600};
    private static final byte[] SPECIAL_BYTES = HexFormat.of().parseHex("000102037a7b7c7d7e80818284feff");
    private static final Comparator<String> BY_CODE_POINT =
            comparing(text -> text.codePoints().toArray(), Arrays::compare);

    private enum Status {
        PAID,
        OPEN {},
        OPENED
    }

    private record OrderId(String customer, long number) {}

    private record Line(OrderId order, Status status, OrderId replaces) {}

    private record Priced(BigDecimal price) {}

    private record Chain(int number, Chain next) {}

    private record Empty() {}

    private record Positive(int number) {
        Positive {
            if (number <= 0) {
                throw new IllegalArgumentException("not positive");
            }
        }
    }

    private static final Comparator<OrderId> BY_ORDER =
            comparing(OrderId::customer, BY_CODE_POINT).thenComparing(OrderId::number);

    /** A test case: a codec, the sort order that the codec promises, and sample keys for checking that order. */
    private record Sample<T>(String name, Codec<T> codec, Comparator<T> order, List<T> keys) {
        Sample<T> reversed() {
            return new Sample<>("descending " + name, descending(codec), order.reversed(), keys);
        }

        @Override
        public String toString() {
            return name;
        }
    }

    private static <T> Sample<T> sample(Codec<T> codec, Comparator<T> order, Function<Random, T> keys, List<T> edges) {
        Random random = new Random(1);
        List<T> all = new ArrayList<>(edges);
        Stream.generate(() -> keys.apply(random)).limit(1000).forEach(all::add);
        return new Sample<>(codec.typeName(), codec, order, all);
    }

    private static long anyLong(Random random) {
        return random.nextLong() >> random.nextInt(64);
    }

    private static String anyText(Random random) {
        StringBuilder text = new StringBuilder();
        random.ints(random.nextInt(4), 0, CODE_POINTS.length).forEach(i -> text.appendCodePoint(CODE_POINTS[i]));
        return text.toString();
    }

    private static byte anyByte(Random random) {
        return random.nextBoolean() ? SPECIAL_BYTES[random.nextInt(SPECIAL_BYTES.length)] : (byte) random.nextInt();
    }

    private static Bytes anyBytes(Random random) {
        byte[] bytes = new byte[random.nextInt(4)];
        for (int i = 0; i < bytes.length; i++) {
            bytes[i] = anyByte(random);
        }
        return Bytes.copyOf(bytes);
    }

    private static LocalDate anyDate(Random random) {
        return LocalDate.ofEpochDay(anyLong(random) >> 26);
    }

    private static Status anyStatus(Random random) {
        return Status.values()[random.nextInt(3)];
    }

    private static OrderId anyOrder(Random random) {
        return new OrderId(anyText(random), anyLong(random));
    }

    private static Stream<Sample<?>> ascending() {
        return Stream.of(
                sample(int32(), naturalOrder(), r -> (int) anyLong(r), List.of(Integer.MIN_VALUE, Integer.MAX_VALUE)),
                sample(int64(), naturalOrder(), r -> anyLong(r), List.of(Long.MIN_VALUE, Long.MAX_VALUE)),
                sample(
                        OrderedCodecs.float64(),
                        naturalOrder(),
                        r -> Double.longBitsToDouble(anyLong(r)),
                        List.of(-0.0, 0.0, -1.5, Double.NaN, Double.NEGATIVE_INFINITY, Double.POSITIVE_INFINITY)),
                sample(OrderedCodecs.bool(), naturalOrder(), Random::nextBoolean, List.of()),
                sample(
                        OrderedCodecs.instant(),
                        naturalOrder(),
                        r -> Instant.ofEpochSecond(anyLong(r) >> 9, r.nextInt(1_000_000_000)),
                        List.of(Instant.MIN, Instant.MAX)),
                sample(
                        OrderedCodecs.localDate(),
                        naturalOrder(),
                        r -> anyDate(r),
                        List.of(LocalDate.MIN, LocalDate.MAX)),
                sample(
                        OrderedCodecs.localDateTime(),
                        naturalOrder(),
                        r -> anyDate(r).atTime(LocalTime.MIN.plusNanos(r.nextLong())),
                        List.of(LocalDateTime.MIN, LocalDateTime.MAX)),
                sample(
                        OrderedCodecs.duration(),
                        naturalOrder(),
                        r -> Duration.ofSeconds(anyLong(r), r.nextInt(1_000_000_000)),
                        List.of(Duration.ofSeconds(Long.MIN_VALUE), Duration.ofSeconds(Long.MAX_VALUE, 999_999_999))),
                sample(
                        OrderedCodecs.uuid(),
                        comparing(UUID::toString),
                        r -> new UUID(anyLong(r), anyLong(r)),
                        List.of()),
                sample(string(), BY_CODE_POINT, r -> anyText(r), List.of("long {text} ".repeat(20))),
                sample(OrderedCodecs.bytes(), naturalOrder(), r -> anyBytes(r), List.of()),
                sample(OrderedCodecs.enumByName(Status.class), comparing(Status::name), r -> anyStatus(r), List.of()),
                sample(
                        OrderedCodecs.mapped(Year.class, int32(), Year::getValue, Year::of),
                        naturalOrder(),
                        r -> Year.of(r.nextInt(-3000, 3000)),
                        List.of()),
                sample(
                        OrderedCodecs.record(Line.class),
                        comparing(Line::order, BY_ORDER)
                                .thenComparing(line -> line.status().name())
                                .thenComparing(Line::replaces, BY_ORDER),
                        r -> new Line(new OrderId(anyText(r), r.nextInt(2)), anyStatus(r), anyOrder(r)),
                        List.of()),
                sample(
                        OrderedCodecs.record(OrderId.class, descending(Codecs.utf8()), int64()),
                        comparing(OrderId::customer, BY_CODE_POINT.reversed()).thenComparing(OrderId::number),
                        r -> anyOrder(r),
                        List.of()),
                sample(
                        tuple(Codecs.bytes(), OrderedCodecs.bytes()),
                        Comparator.<List<?>, Bytes>comparing(key -> (Bytes) key.get(0))
                                .thenComparing(key -> (Bytes) key.get(1)),
                        r -> List.of(anyBytes(r), anyBytes(r)),
                        List.of()));
    }

    static Stream<Sample<?>> withoutHashTags() {
        return ascending().flatMap(sample -> Stream.of(sample, sample.reversed()));
    }

    static Stream<Sample<?>> all() {
        return Stream.concat(
                withoutHashTags(),
                Stream.of(
                        sample(partitioned(OrderedCodecs.record(OrderId.class)), BY_ORDER, r -> anyOrder(r), List.of()),
                        sample(Codecs.utf8(), BY_CODE_POINT, r -> anyText(r), List.of()),
                        sample(Codecs.withoutHashTag(Codecs.utf8()), BY_CODE_POINT, r -> anyText(r), List.of())));
    }

    @ParameterizedTest
    @MethodSource("all")
    <T> void sortingTheBytesSortsTheKeys(Sample<T> sample) {
        Codec<T> codec = sample.codec();
        assertThat(codec.preservesOrder()).isTrue();
        assertThat(sample.keys().stream()
                        .map(codec::encodeKey)
                        .sorted()
                        .map(codec::decode)
                        .toList())
                .isEqualTo(sample.keys().stream().sorted(sample.order()).toList());
    }

    @ParameterizedTest
    @MethodSource("withoutHashTags")
    <T> void noKeyContainsABrace(Sample<T> sample) {
        assertThat(sample.keys().stream().map(key -> sample.codec().encode(key).toUtf8()))
                .noneMatch(text -> text.contains("{") || text.contains("}"));
    }

    @ParameterizedTest
    @MethodSource("all")
    <T> void damagedBytesAreRejectedOrAreTheOnlyEncodingOfAnotherKey(Sample<T> sample) {
        Random random = new Random(2);
        int rejected = 0;
        for (T key : sample.keys()) {
            byte[] bytes = sample.codec().encode(key).toByteArray();
            if (bytes.length == 0 || random.nextInt(4) == 0) {
                bytes = Arrays.copyOf(bytes, 1 + random.nextInt(bytes.length + 1));
            }
            bytes[random.nextInt(bytes.length)] = anyByte(random);
            T decoded;
            try {
                decoded = sample.codec().decode(Bytes.copyOf(bytes));
            } catch (IllegalArgumentException | DateTimeException e) {
                // The sample codec for Year converts a decoded number to a Year, which can throw a DateTimeException.
                // All other codecs must throw an IllegalArgumentException.
                assertThat(e instanceof IllegalArgumentException || key instanceof Year)
                        .isTrue();
                rejected++;
                continue;
            }
            assertThat(hex(sample.codec(), decoded)).isEqualTo(HexFormat.of().formatHex(bytes));
        }
        assertThat(rejected).isPositive();
    }

    private static <T> String hex(Codec<T> codec, T key) {
        return HexFormat.of().formatHex(codec.encode(key).toByteArray());
    }

    @Test
    void theBytesNeverChange() {
        assertThat(hex(int32(), -1)).isEqualTo("87ffffffff");
        assertThat(hex(int64(), 300L)).isEqualTo("818080808080808082ac");
        assertThat(hex(OrderedCodecs.float64(), 1.0)).isEqualTo("81bff880808080808080");
        assertThat(hex(OrderedCodecs.float64(), -0.0)).isEqualTo("80ffffffffffffffffff");
        assertThat(hex(OrderedCodecs.bool(), true)).isEqualTo("81");
        assertThat(hex(OrderedCodecs.instant(), Instant.ofEpochSecond(1, 2))).isEqualTo("c0808080808080818080808082");
        assertThat(hex(OrderedCodecs.localDate(), LocalDate.of(1970, 1, 2))).isEqualTo("c08080808081");
        assertThat(hex(OrderedCodecs.localDateTime(), LocalDateTime.of(1970, 1, 2, 0, 0, 0, 3)))
                .isEqualTo("c08080808081" + "80808080808083");
        assertThat(hex(OrderedCodecs.duration(), Duration.ofSeconds(1, 2)))
                .isEqualTo("81808080808080808081" + "8080808082");
        assertThat(hex(OrderedCodecs.uuid(), new UUID(-1, 1)))
                .isEqualTo("81ffffffffffffffffff" + "80808080808080808081");
        assertThat(hex(string(), "a\0\1{|}é")).isEqualTo("61010101027c017c027c03c3a9");
        assertThat(hex(OrderedCodecs.bytes(), Bytes.copyOf(new byte[] {0, -1}))).isEqualTo("0101ff");
        assertThat(hex(OrderedCodecs.enumByName(Status.class), Status.OPEN)).isEqualTo("4f50454e");
        assertThat(hex(descending(string()), "a")).isEqualTo("9eff");
        assertThat(hex(descending(int32()), 0x204)).isEqualTo("7781817c7c");
        String order = "6100" + "81808080808080808087";
        assertThat(hex(OrderedCodecs.record(OrderId.class), new OrderId("a", 7)))
                .isEqualTo(order);
        assertThat(hex(tuple(string(), int64()), List.of("a", 7))).isEqualTo(order);
        assertThat(hex(partitioned(OrderedCodecs.record(OrderId.class)), new OrderId("a", 7)))
                .isEqualTo("7b61007d" + "81808080808080808087");
    }

    @Test
    void aPrefixMatchesExactlyTheKeysThatStartWithItsComponents() {
        Codec<OrderId> plain = OrderedCodecs.record(OrderId.class);
        Random random = new Random(3);
        for (Codec<OrderId> codec :
                List.of(plain, descending(plain), partitioned(plain), Codecs.withoutHashTag(plain))) {
            for (int i = 0; i < 2000; i++) {
                OrderId key = anyOrder(random);
                String customer = anyText(random);
                String prefix =
                        HexFormat.of().formatHex(codec.encodePrefix(customer).toByteArray());
                assertThat(hex(codec, key).startsWith(prefix))
                        .isEqualTo(key.customer().equals(customer));
                assertThat(codec.encodePrefix(key.customer(), key.number())).isEqualTo(codec.encode(key));
            }
        }
    }

    @Test
    void keysSpreadOverTheSlotsUnlessTheyShareAPartition() {
        // As plain big-endian bytes, all of these numbers would start with the hash tag "{a}".
        assertThat(slots(n -> int64().encode(0x007b617d_00000000L + n))).isGreaterThan(900);
        Codec<OrderId> plain = OrderedCodecs.record(OrderId.class);
        assertThat(slots(n -> plain.encode(new OrderId("{ann}", n)))).isGreaterThan(900);
        assertThat(slots(n -> partitioned(plain).encode(new OrderId("}" + n, 1))))
                .isGreaterThan(900);
        assertThat(slots(n -> partitioned(plain).encode(new OrderId("", n)))).isOne();
    }

    private static long slots(Function<Long, Bytes> keys) {
        return LongStream.range(0, 1000)
                .boxed()
                .map(keys)
                .map(KeySlot::of)
                .distinct()
                .count();
    }

    @Test
    void otherCodecsDoNotClaimToPreserveOrder() {
        assertThat(Codecs.bytes().preservesOrder()).isTrue();
        assertThat(Codecs.int64().preservesOrder()).isFalse();
        assertThat(Codecs.withoutHashTag(Codecs.int64()).preservesOrder()).isFalse();
        assertThat(Codecs.of("text", Bytes::utf8, Bytes::toUtf8).preservesOrder())
                .isFalse();
        assertThatIllegalArgumentException()
                .isThrownBy(() -> tuple(Codecs.int64()))
                .withMessageContaining("Long does not preserve order");
        assertThatThrownBy(() -> int64().encodePrefix(1L)).isInstanceOf(UnsupportedOperationException.class);
    }

    private static void assertRejected(Runnable call, String message) {
        assertThatIllegalArgumentException().isThrownBy(call::run).withMessageContaining(message);
    }

    @Test
    void anUnsuitableKeyTypeIsRejectedWhenTheCodecIsCreated() {
        assertRejected(() -> OrderedCodecs.record(Priced.class), "price of Priced has the type BigDecimal");
        assertRejected(() -> OrderedCodecs.record(Chain.class), "Chain contains itself");
        assertRejected(() -> OrderedCodecs.record(Empty.class), "at least one component");
        assertRejected(() -> OrderedCodecs.record(OrderId.class, string()), "2 components, but 1 codecs");
        assertRejected(() -> OrderedCodecs.record(OrderId.class, int64(), string()), "customer of OrderId");
        assertRejected(() -> partitioned(int64()), "no first component");
        assertRejected(() -> descending(partitioned(tuple(int64()))), "partitioned last");
    }

    @Test
    void anUnsuitableKeyIsRejected() {
        Codec<OrderId> orders = OrderedCodecs.record(OrderId.class);
        assertThatNullPointerException()
                .isThrownBy(() -> orders.encode(new OrderId(null, 1)))
                .withMessageContaining("customer of OrderId is null");
        assertRejected(() -> orders.encode(new OrderId("\ud800", 1)), "unpaired surrogate");
        assertRejected(() -> orders.encodePrefix(1L), "must have the type String, not Long");
        assertRejected(() -> orders.encodePrefix("a", 1, 2), "2 components, but 3");
        assertRejected(() -> tuple(string(), int64()).encode(List.of("a")), "2 components, but 1");
    }

    @Test
    void theBytesOfAnotherCodecAreRejected() {
        assertRejected(() -> int64().decode(Codecs.int64().encode(1234567890L)), "10 bytes as an ordered Long");
        assertRejected(() -> int64().decode(int32().encode(0)), "invalid byte");
        assertRejected(() -> string().decode(Bytes.utf8("{ann}")), "not escaped");
        assertRejected(() -> OrderedCodecs.enumByName(Status.class).decode(Bytes.utf8("LOST")), "no constant");
        Codec<Positive> positive = OrderedCodecs.record(Positive.class);
        assertThat(positive.decode(int32().encode(1))).isEqualTo(new Positive(1));
        assertRejected(() -> positive.decode(int32().encode(0)), "not positive");
    }
}
