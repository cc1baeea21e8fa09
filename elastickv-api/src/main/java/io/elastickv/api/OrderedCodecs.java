package io.elastickv.api;

import io.elastickv.api.OrderedCodec.Descending;
import io.elastickv.api.OrderedCodec.Escaped;
import io.elastickv.api.OrderedCodec.Fixed;
import io.elastickv.api.OrderedCodec.Mapped;
import java.lang.reflect.RecordComponent;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.temporal.ChronoField;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Factory methods for key codecs whose bytes sort like the keys. Range queries need such a codec.
 *
 * <pre>{@code
 * record Reading(String sensor, Instant time) {}
 *
 * var events = node.map("events", OrderedCodecs.int64(), Codecs.utf8());
 * var readings = node.map("readings", OrderedCodecs.record(Reading.class), Codecs.int64());
 * }</pre>
 *
 * <p>These codecs never write braces, so an encoded key cannot contain a {@linkplain KeySlot hash tag} by accident. The
 * keys of a map therefore spread over all slots. To keep related keys in one slot, use {@link #partitioned}.
 *
 * <p>All codecs of this class are thread-safe. Decoding throws {@link IllegalArgumentException} unless the bytes are a
 * valid encoding for the codec.
 *
 * <p>The encodings of {@code OrderedCodecs} differ from the encodings of {@link Codecs}. An existing map therefore
 * cannot switch from a codec of {@code Codecs} to a codec of {@code OrderedCodecs}.
 *
 * <p>An encoded key has 1 byte with {@code bool}, 5 with {@code int32}, 6 with {@code localDate}, 10 with {@code int64}
 * and {@code float64}, 13 with {@code instant} and {@code localDateTime}, 15 with {@code duration}, and 20 with
 * {@code uuid}. A record in a named Java module must be public in an exported package, or its package must be open to
 * {@code io.elastickv.api}.
 */
public final class OrderedCodecs {
    private static final int EPOCH_SECOND_BITS = 56;
    private static final int EPOCH_DAY_BITS = 42;
    private static final int NANO_OF_DAY_BITS = 47;
    private static final int NANO_BITS = 30;

    private static final OrderedCodec<Integer> INT32 =
            new Fixed<>(Integer.class, (out, number) -> out.writeSigned(number, Integer.SIZE), in ->
                    (int) in.readSigned(Integer.SIZE));
    private static final OrderedCodec<Long> INT64 = new Fixed<>(
            Long.class, (out, number) -> out.writeSigned(number, Long.SIZE), in -> in.readSigned(Long.SIZE));
    private static final OrderedCodec<Double> FLOAT64 =
            new Fixed<>(Double.class, OrderedCodecs::writeDouble, OrderedCodecs::readDouble);
    private static final OrderedCodec<Boolean> BOOLEAN = new Fixed<>(
            Boolean.class, (out, flag) -> out.writeUnsigned(flag ? 1 : 0, 1), in -> in.readUnsigned(1) == 1);
    private static final OrderedCodec<Instant> INSTANT = new Fixed<>(
            Instant.class,
            (out, instant) -> {
                out.writeSigned(instant.getEpochSecond(), EPOCH_SECOND_BITS);
                out.writeUnsigned(instant.getNano(), NANO_BITS);
            },
            in -> Instant.ofEpochSecond(in.readSigned(EPOCH_SECOND_BITS), readNano(in)));
    private static final OrderedCodec<LocalDate> DATE = new Fixed<>(
            LocalDate.class,
            (out, date) -> out.writeSigned(date.toEpochDay(), EPOCH_DAY_BITS),
            in -> LocalDate.ofEpochDay(in.readSigned(EPOCH_DAY_BITS)));
    private static final OrderedCodec<LocalDateTime> DATE_TIME = new Fixed<>(
            LocalDateTime.class,
            (out, time) -> {
                DATE.write(out, time.toLocalDate());
                out.writeUnsigned(time.toLocalTime().toNanoOfDay(), NANO_OF_DAY_BITS);
            },
            in -> LocalDateTime.of(DATE.read(in), LocalTime.ofNanoOfDay(in.readUnsigned(NANO_OF_DAY_BITS))));
    private static final OrderedCodec<Duration> DURATION = new Fixed<>(
            Duration.class,
            (out, duration) -> {
                out.writeSigned(duration.getSeconds(), Long.SIZE);
                out.writeUnsigned(duration.getNano(), NANO_BITS);
            },
            in -> Duration.ofSeconds(in.readSigned(Long.SIZE), readNano(in)));
    private static final OrderedCodec<UUID> UNSIGNED_UUID = new Fixed<>(
            UUID.class,
            (out, id) -> {
                out.writeUnsigned(id.getMostSignificantBits(), Long.SIZE);
                out.writeUnsigned(id.getLeastSignificantBits(), Long.SIZE);
            },
            in -> new UUID(in.readUnsigned(Long.SIZE), in.readUnsigned(Long.SIZE)));
    private static final OrderedCodec<String> STRING =
            new Escaped<>(Codecs.of("String", OrderedCodecs::strictUtf8, Codecs.utf8()::decode), String.class);
    private static final OrderedCodec<Bytes> BYTES = new Escaped<>(Codecs.bytes(), Bytes.class);

    private static final Map<Class<?>, OrderedCodec<?>> BY_CLASS = Stream.<OrderedCodec<?>>of(
                    INT32, INT64, FLOAT64, BOOLEAN, INSTANT, DATE, DATE_TIME, DURATION, UNSIGNED_UUID, STRING, BYTES)
            .collect(Collectors.toUnmodifiableMap(codec -> codec.valueClass, codec -> codec));

    private OrderedCodecs() {}

    /**
     * Returns a codec that sorts 32-bit integers numerically.
     *
     * @return a codec for 32-bit integers
     */
    public static Codec<Integer> int32() {
        return INT32;
    }

    /**
     * Returns a codec that sorts 64-bit integers numerically.
     *
     * @return a codec for 64-bit integers
     */
    public static Codec<Long> int64() {
        return INT64;
    }

    /**
     * Returns a codec that sorts like {@link Double#compare}: -0.0 comes before 0.0, and NaN comes last.
     *
     * @return a codec for floating-point numbers
     */
    public static Codec<Double> float64() {
        return FLOAT64;
    }

    /**
     * Returns a codec that sorts {@code false} before {@code true}.
     *
     * @return a codec for booleans
     */
    public static Codec<Boolean> bool() {
        return BOOLEAN;
    }

    /**
     * Returns a codec that sorts instants from the earliest to the latest, with nanosecond precision.
     *
     * @return a codec for instants
     */
    public static Codec<Instant> instant() {
        return INSTANT;
    }

    /**
     * Returns a codec that sorts dates from the earliest to the latest.
     *
     * @return a codec for dates
     */
    public static Codec<LocalDate> localDate() {
        return DATE;
    }

    /**
     * Returns a codec that sorts by date and then by time of day, with nanosecond precision.
     *
     * @return a codec for dates with a time of day
     */
    public static Codec<LocalDateTime> localDateTime() {
        return DATE_TIME;
    }

    /**
     * Returns a codec that sorts durations like {@link Duration#compareTo}.
     *
     * @return a codec for durations
     */
    public static Codec<Duration> duration() {
        return DURATION;
    }

    /**
     * Returns a codec that sorts UUIDs as unsigned 128-bit numbers, which is the order of their text form. UUIDs of
     * version 7 therefore sort by time. {@link UUID#compareTo} compares signed numbers and has a different order.
     *
     * @return a codec for UUIDs
     */
    public static Codec<UUID> uuid() {
        return UNSIGNED_UUID;
    }

    /**
     * Returns a codec that sorts strings by Unicode code point. This order is almost the same as that of
     * {@link String#compareTo}. The orders differ only when a character above U+FFFF is compared with a character from
     * U+E000 to U+FFFF.
     *
     * <p>This codec differs from {@link Codecs#utf8} in two ways. Braces in a string do not form a hash tag, and a
     * string with an unpaired surrogate is rejected.
     *
     * @return a codec for strings
     */
    public static Codec<String> string() {
        return STRING;
    }

    /**
     * Returns a codec that sorts like {@link Bytes#compareTo}. Unlike {@link Codecs#bytes}, this codec does not treat
     * braces as a hash tag.
     *
     * @return a codec for bytes
     */
    public static Codec<Bytes> bytes() {
        return BYTES;
    }

    /**
     * Returns a codec that stores and sorts enum constants by name, not in the order of their declaration. Constants
     * can therefore be added or reordered without changing the stored keys.
     *
     * @param <E> the type of the constants
     * @param type the enum class
     * @return a codec for the constants
     */
    public static <E extends Enum<E>> Codec<E> enumByName(Class<E> type) {
        return byName(type);
    }

    /**
     * Returns a codec with the reverse order of another codec, for example to store the newest entry first.
     *
     * @param <T> the type of the keys
     * @param codec an order-preserving codec
     * @return a codec that sorts the largest key first
     * @throws IllegalArgumentException if {@code codec} does not preserve order or is {@link #partitioned}
     */
    public static <T> Codec<T> descending(Codec<T> codec) {
        return new Descending<>(OrderedCodec.asPart(codec));
    }

    /**
     * Returns a codec that converts each key with {@code toStored} and encodes the converted value with {@code codec}.
     * The keys sort like the converted values. {@code toStored} and {@code fromStored} must be thread-safe, and each
     * must be the inverse of the other.
     *
     * <pre>{@code
     * Codec<Year> years = OrderedCodecs.mapped(Year.class, OrderedCodecs.int32(), Year::getValue, Year::of);
     * }</pre>
     *
     * @param <T> the type of the keys
     * @param <S> the type that is stored
     * @param type the class of the keys
     * @param codec an order-preserving codec for the stored type
     * @param toStored converts a key to the stored type
     * @param fromStored converts a stored value back to the key
     * @return a codec for the keys
     * @throws IllegalArgumentException if {@code codec} does not preserve order or is {@link #partitioned}
     */
    public static <T, S> Codec<T> mapped(
            Class<T> type,
            Codec<S> codec,
            Function<? super T, ? extends S> toStored,
            Function<? super S, ? extends T> fromStored) {
        return new Mapped<>(type, OrderedCodec.asPart(codec), toStored, fromStored);
    }

    /**
     * Returns a codec that sorts records by the first component, then by the second component, and so on. Components
     * must not be null. Each component must have one of these types:
     *
     * <ul>
     *   <li>An enum.
     *   <li>Another record.
     *   <li>A type for which {@code OrderedCodecs} has a factory method without parameters, such as {@link #string()}.
     * </ul>
     *
     * <p>Once keys are stored, the number, types and order of the record's components must not change. You can rename
     * components, because the names are not stored.
     *
     * @param <R> the type of the records
     * @param type the record class
     * @return a codec for the records, which supports {@link Codec#encodePrefix}
     * @throws IllegalArgumentException if the record has no components, or a component has an unsupported type
     */
    public static <R extends Record> Codec<R> record(Class<R> type) {
        return deriveRecord(type, new ArrayList<>());
    }

    /**
     * Returns a codec that sorts records component by component, with a given codec for each component.
     *
     * <pre>{@code
     * record OrderId(String customer, Instant placed) {}
     *
     * Codec<OrderId> newestFirst = OrderedCodecs.record(
     *         OrderId.class, OrderedCodecs.string(), OrderedCodecs.descending(OrderedCodecs.instant()));
     * }</pre>
     *
     * @param <R> the type of the records
     * @param type the record class
     * @param components an order-preserving codec for each component, in the order of declaration
     * @return a codec for the records, which supports {@link Codec#encodePrefix}
     * @throws IllegalArgumentException if the codecs do not match the components or do not preserve order
     */
    public static <R extends Record> Codec<R> record(Class<R> type, Codec<?>... components) {
        return CompositeCodec.ofRecord(type, List.of(components));
    }

    /**
     * Returns a codec for lists of a fixed length, such as {@code List.of("ann", 17L)}, that sorts element by element.
     * A tuple has the same bytes as a record with the same components.
     *
     * @param components an order-preserving codec for each element
     * @return a codec for the lists, which supports {@link Codec#encodePrefix}
     * @throws IllegalArgumentException if no codec is given, or a codec does not preserve order
     */
    public static Codec<List<?>> tuple(Codec<?>... components) {
        return CompositeCodec.ofTuple(List.of(components));
    }

    /**
     * Returns a codec that stores all keys with the same first component in one slot. The keys must be records or
     * tuples. The codec makes the first component the {@linkplain KeySlot hash tag} of the key, and the keys that share
     * the tag form a partition.
     *
     * <p>The returned codec sorts keys in the same order as {@code codec}, but produces different bytes. Entries that
     * were written with {@code codec} alone therefore cannot be found with the returned codec.
     *
     * <pre>{@code
     * record OrderId(String customer, Instant placed) {}
     *
     * Codec<OrderId> byCustomer = OrderedCodecs.partitioned(OrderedCodecs.record(OrderId.class));
     * }</pre>
     *
     * @param <T> the type of the keys
     * @param codec a codec that {@link #record(Class) record} or {@link #tuple} returned
     * @return a codec whose keys are partitioned by their first component
     * @throws IllegalArgumentException if {@code codec} is not the codec of a record or tuple
     */
    public static <T> Codec<T> partitioned(Codec<T> codec) {
        if (codec instanceof CompositeCodec<T> composite) {
            return composite.partitioned();
        }
        throw new IllegalArgumentException("The codec for " + codec.typeName() + " has no first component to"
                + " partition by. Pass the result of OrderedCodecs.record or OrderedCodecs.tuple.");
    }

    private static <R> OrderedCodec<R> deriveRecord(Class<R> type, List<Class<?>> enclosing) {
        if (enclosing.contains(type)) {
            throw new IllegalArgumentException(
                    "The record " + type.getSimpleName() + " contains itself, so it cannot be an ordered key.");
        }
        enclosing.add(type);
        List<Codec<?>> codecs = new ArrayList<>();
        for (RecordComponent component : CompositeCodec.componentsOf(type)) {
            Class<?> componentClass = CompositeCodec.boxed(component.getType());
            Codec<?> builtIn = BY_CLASS.get(componentClass);
            if (builtIn != null) {
                codecs.add(builtIn);
            } else if (componentClass.isEnum()) {
                codecs.add(byName(componentClass));
            } else if (componentClass.isRecord()) {
                codecs.add(deriveRecord(componentClass, enclosing));
            } else {
                throw new IllegalArgumentException("Component " + component.getName() + " of " + type.getSimpleName()
                        + " has the type " + component.getType().getSimpleName() + ", for which there is no ordered"
                        + " codec. Create one with OrderedCodecs.mapped, and pass it to OrderedCodecs.record."
                        + " For values, use Codecs.serializable or Codecs.json.");
            }
        }
        enclosing.remove(type);
        return CompositeCodec.ofRecord(type, codecs);
    }

    private static <E> OrderedCodec<E> byName(Class<E> type) {
        Map<String, E> constants = new HashMap<>();
        for (E constant : type.getEnumConstants()) {
            constants.put(((Enum<?>) constant).name(), constant);
        }
        return new Mapped<>(type, STRING, constant -> ((Enum<?>) constant).name(), name -> {
            E constant = constants.get(name);
            if (constant == null) {
                throw new IllegalArgumentException("The enum " + type.getSimpleName()
                        + " has no constant with the stored name. Check whether a constant was renamed or removed.");
            }
            return constant;
        });
    }

    private static void writeDouble(OrderedWriter out, double number) {
        out.writeSigned(flipIfNegative(Double.doubleToLongBits(number)), Long.SIZE);
    }

    private static double readDouble(OrderedReader in) {
        long bits = flipIfNegative(in.readSigned(Long.SIZE));
        double number = Double.longBitsToDouble(bits);
        if (Double.doubleToLongBits(number) != bits) {
            throw in.malformed("a NaN is not in its canonical form");
        }
        return number;
    }

    /** Inverts the magnitude of a negative IEEE 754 number, so that the bits sort like a signed integer. */
    private static long flipIfNegative(long bits) {
        return bits < 0 ? bits ^ Long.MAX_VALUE : bits;
    }

    private static long readNano(OrderedReader in) {
        return ChronoField.NANO_OF_SECOND.checkValidValue(in.readUnsigned(NANO_BITS));
    }

    /**
     * Encodes text as UTF-8, and rejects text with an unpaired surrogate. Java's encoder would replace the surrogate
     * with a question mark, so two different keys could get the same bytes.
     */
    private static Bytes strictUtf8(String text) {
        if (text.codePoints().anyMatch(c -> c >= Character.MIN_SURROGATE && c <= Character.MAX_SURROGATE)) {
            throw new IllegalArgumentException(
                    "The string contains an unpaired surrogate, so it cannot be an ordered key.");
        }
        return Bytes.utf8(text);
    }
}
