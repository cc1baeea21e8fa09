package io.elastickv.codecs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JacksonAnnotationsInside;
import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.Codecs;
import java.io.File;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.math.BigDecimal;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.Month;
import java.time.MonthDay;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.Period;
import java.time.Year;
import java.time.YearMonth;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Currency;
import java.util.Date;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TimeZone;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.annotation.JsonDeserialize;
import tools.jackson.databind.annotation.JsonNaming;
import tools.jackson.databind.annotation.JsonSerialize;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.ser.std.ToStringSerializer;

/** The JSON codec with the annotations and mappers of Jackson 3, and with each combination of Jackson versions. */
class Jackson3Test {
    public static class Mask extends ValueSerializer<String> {
        @Override
        public void serialize(String value, JsonGenerator out, SerializationContext context) {
            out.writeString("****");
        }
    }

    @Retention(RetentionPolicy.RUNTIME)
    @JacksonAnnotationsInside
    @JsonSerialize(using = Mask.class)
    @interface Masked {}

    @JsonTypeInfo(use = JsonTypeInfo.Id.CLASS)
    interface Method {}

    record Card(@Masked String number) implements Method {}

    record Cash(int amount) implements Method {}

    record Wallet(List<Method> methods) {}

    @JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
    record Payment(
            String firstName,
            @JsonSerialize(using = Mask.class) String cardNumber) {}

    @JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
    record OrderId(
            String firstName,
            @JsonSerialize(using = ToStringSerializer.class) long orderNumber) {}

    @com.fasterxml.jackson.databind.annotation.JsonNaming(
            com.fasterxml.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy.class)
    record Old(String firstName) {}

    @JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
    @com.fasterxml.jackson.databind.annotation.JsonNaming(
            com.fasterxml.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy.class)
    record Both(String firstName) {}

    record Mixed(Old old, Payment payment) {}

    @JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
    record Snake(String firstName) {}

    record Names(Old old, Snake snake) {}

    /**
     * A deserializer for the input of a web form. That input has a different format from the JSON that Jackson writes.
     */
    public static class CompactDate extends ValueDeserializer<LocalDate> {
        @Override
        public LocalDate deserialize(JsonParser in, DeserializationContext context) {
            return LocalDate.parse(in.getString(), DateTimeFormatter.BASIC_ISO_DATE);
        }
    }

    record Form(@JsonDeserialize(using = CompactDate.class) LocalDate day) {}

    record Plain(String firstName) {}

    enum Color {
        RED;

        @Override
        public String toString() {
            return "not the name";
        }
    }

    public static class Acronyms {
        public String getURL() {
            return "a";
        }

        public int getxValue() {
            return 1;
        }

        public boolean isOK() {
            return true;
        }

        public String getEMail() {
            return "b";
        }
    }

    record Renamed(@JsonProperty("z") int a, int b, boolean isOpen, String URL) {
        @JsonProperty
        public int getSum() {
            return a + b;
        }

        public int getHelper() {
            return 0;
        }
    }

    record Keyed(
            Map<Month, Integer> months,
            Map<Locale, Color> locales,
            Map<Color, Set<Integer>> colors,
            Map<Date, Set<String>> dates,
            Map<Integer, Optional<Instant>> numbers) {}

    record Days(EnumSet<DayOfWeek> set, EnumMap<DayOfWeek, Integer> map, Path path, TimeZone zone) {}

    record Formatted(
            @JsonFormat(shape = JsonFormat.Shape.NUMBER) Year year,
            java.sql.Date date,
            @JsonFormat(pattern = "dd.MM.yyyy") LocalDate day) {}

    static Stream<Object> samples() {
        Instant time = Instant.parse("2026-01-02T03:04:00Z");
        return Stream.concat(
                FaithfulValuesTest.faithful().filter(value -> !(value instanceof FaithfulValuesTest.Others)),
                Stream.of(
                        new Acronyms(),
                        new CodecsTest.Names(List.of(), true),
                        new Formatted(Year.of(2026), java.sql.Date.valueOf("2026-01-02"), LocalDate.of(2026, 1, 2)),
                        URI.create("a:b"),
                        Locale.forLanguageTag("zh-Hant"),
                        Locale.forLanguageTag("de-DE-u-co-phonebk"),
                        ZoneOffset.ofHours(2),
                        String.class,
                        new FaithfulValuesTest.Localized(
                                Map.of(), Map.of(Currency.getInstance("EUR"), new FaithfulValuesTest.Dot(1))),
                        new Days(
                                EnumSet.of(DayOfWeek.MONDAY, DayOfWeek.FRIDAY),
                                new EnumMap<>(Map.of(DayOfWeek.MONDAY, 1, DayOfWeek.FRIDAY, 2)),
                                Path.of("/a"),
                                TimeZone.getTimeZone("Europe/Paris")),
                        new Renamed(1, 2, true, "u"),
                        new CodecsTest.Key(
                                Set.of("b", "a", "\u00e9"),
                                Map.of("z", 1, "y", 2),
                                Set.of(new CodecsTest.Dot(2), new CodecsTest.Dot(10))),
                        new Keyed(
                                Map.of(Month.MAY, 1, Month.APRIL, 2),
                                Map.of(Locale.US, Color.RED, Locale.FRENCH, Color.RED),
                                Map.of(Color.RED, Set.of(9, 10)),
                                Map.of(Date.from(time), Set.of()),
                                Map.of(9, Optional.of(time), 10, Optional.empty())),
                        "a/\"\n\u001f\u00e9\ud83d\ude00",
                        1e21,
                        1.0e-5f,
                        'c',
                        new BigDecimal("1E+3"),
                        new byte[] {1, -1},
                        new char[] {'a'},
                        new UUID(1, 2),
                        Locale.US,
                        Locale.ROOT,
                        Locale.forLanguageTag("zh-Hant-TW"),
                        Currency.getInstance("EUR"),
                        OptionalInt.of(1),
                        time,
                        Date.from(time),
                        java.sql.Timestamp.from(time),
                        java.sql.Date.valueOf("2026-01-02"),
                        java.sql.Time.valueOf("03:04:05"),
                        LocalDate.of(2026, 1, 2),
                        LocalTime.of(3, 4),
                        LocalDateTime.of(2026, 1, 2, 3, 4),
                        OffsetDateTime.ofInstant(time, ZoneOffset.UTC),
                        OffsetTime.of(3, 4, 0, 0, ZoneOffset.UTC),
                        ZonedDateTime.parse("2026-01-02T03:04+01:00[Europe/Paris]"),
                        ZonedDateTime.parse("2026-01-02T03:04Z"),
                        Duration.ofMillis(1500),
                        Period.ofDays(3),
                        Year.of(2026),
                        YearMonth.of(2026, 1),
                        MonthDay.of(1, 2),
                        Month.MAY,
                        DayOfWeek.MONDAY));
    }

    @ParameterizedTest
    @MethodSource("samples")
    void bothVersionsWriteTheSameBytesAndReadThem(Object value) {
        Codec<Object> two = new JsonCodec<>(new JsonClasses(Jackson2Adapter.legacy(), true), value.getClass());
        Codec<Object> three = new JsonCodec<>(new JsonClasses(Jackson3Adapter.checking(), true), value.getClass());
        Bytes stored = two.encodeKey(value);
        assertThat(three.encode(value).toUtf8()).isEqualTo(stored.toUtf8());
        assertThat(two.encodeKey(three.decode(stored))).isEqualTo(two.encodeKey(two.decode(stored)));
    }

    @ParameterizedTest
    @MethodSource("io.elastickv.codecs.FaithfulValuesTest#unfaithful")
    void jackson3RejectsAValueThatWouldChange(Object value, String reason) {
        Codec<Object> three = new JsonCodec<>(new JsonClasses(Jackson3Adapter.checking(), true), value.getClass());
        assertThatThrownBy(() -> three.encode(value))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(reason)
                .hasMessageNotContaining("secret");
    }

    @Test
    void annotationsApplyInGenericTypesBundlesAndSubtypes() {
        var payments = Jackson3Codecs.of(new TypeReference<List<Payment>>() {});
        Bytes json = payments.encode(List.of(new Payment("Ann", "secret")));
        assertThat(json).isEqualTo(json("[{'card_number':'****','first_name':'Ann'}]"));
        assertThat(payments.decode(json)).containsExactly(new Payment("Ann", "****"));

        var wallets = Codecs.json(Wallet.class);
        wallets.encode(new Wallet(List.of(new Cash(1))));
        Bytes wallet = wallets.encode(new Wallet(List.of(new Card("secret"))));
        assertThat(Codecs.json(Wallet.class).decode(wallet).methods()).containsExactly(new Card("****"));
    }

    @Test
    void valuesAndKeysOfThePreviousReleaseKeepTheirMeaning() {
        Bytes key = json("{'firstName':'Ann','orderNumber':7}");
        assertThat(Codecs.json(OrderId.class).encodeKey(new OrderId("Ann", 7))).isEqualTo(key);
        assertThat(Codecs.json(OrderId.class).decode(key)).isEqualTo(new OrderId("Ann", 7));
        assertThat(Codecs.json(Payment.class).decode(json("{'cardNumber':'1','firstName':'Ann','removed':0}")))
                .isEqualTo(new Payment("Ann", "1"));
        assertThat(Codecs.json(Payment.class).decode(json("{'card_number':'1','first_name':'Ann','removed':0}")))
                .isEqualTo(new Payment("Ann", "1"));
        assertThat(Codecs.json(Mixed.class).decode(json("{'old':{'first_name':'Bob'},'payment':{'firstName':'Ann'}}")))
                .isEqualTo(new Mixed(new Old("Bob"), new Payment("Ann", null)));
    }

    @Test
    void aMaskedKeyKeepsItsBytes() {
        assertThat(Codecs.json(Payment.class).encodeKey(new Payment("Ann", "1")))
                .isEqualTo(json("{'cardNumber':'1','firstName':'Ann'}"));
        assertThat(Codecs.jsonKey(OrderId.class).encodeKey(new OrderId("Ann", 7)))
                .isEqualTo(json("{}{'first_name':'Ann','order_number':'7'}"));
    }

    @Test
    void annotationsThatCannotApplyAndCannotMaskDoNotPreventAWrite() {
        var names = new Names(new Old("Bob"), new Snake("Ann"));
        Bytes stored = Codecs.json(Names.class).encode(names);
        assertThat(stored).isEqualTo(json("{'old':{'first_name':'Bob'},'snake':{'firstName':'Ann'}}"));
        assertThat(Codecs.json(Names.class).decode(stored)).isEqualTo(names);

        var form = new Form(LocalDate.of(2026, 1, 2));
        assertThat(Codecs.json(Form.class).encode(form)).isEqualTo(json("{'day':'2026-01-02'}"));
        assertThat(Codecs.json(Form.class).decode(json("{'day':'2026-01-02'}"))).isEqualTo(form);
    }

    @Test
    void aMaskedValueThatNeedsBothVersionsIsRejected() {
        assertThatThrownBy(
                        () -> Codecs.json(Mixed.class).encode(new Mixed(new Old("Bob"), new Payment("Ann", "secret"))))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("only one Jackson version");
    }

    @Test
    void anOwnMapperMustMatchTheMask() {
        var payment = new Payment("Ann", "secret");
        assertThat(Jackson3Codecs.of(JsonMapper.shared(), Payment.class)
                        .encode(payment)
                        .toUtf8())
                .contains("****");
        assertThatThrownBy(() -> JsonCodecs.of(JsonCodecs.mapperBuilder().build(), Payment.class)
                        .encode(payment))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContainingAll("Jackson 3", "JsonSerialize");
    }

    @Test
    void jackson3AloneIsEnough() throws Exception {
        try (var loader = without("com/fasterxml/jackson/core/jackson-(core|databind)|jackson-datatype")) {
            var probe = probe(loader);
            assertThat(probe.apply("Plain")).isEqualTo("{'firstName':'Ann'} {'firstName':'Ann'}");
            assertThat(probe.apply("Both")).isEqualTo("{'first_name':'Ann'} {'first_name':'Ann'}");
            assertThat(probe.apply("OrderId"))
                    .isEqualTo("{'first_name':'Ann','order_number':'7'} {'firstName':'Ann','orderNumber':7}");
            assertThatThrownBy(() -> probe.apply("Old")).hasMessageContaining("Add Jackson 2");
        }
    }

    @Test
    void jackson2AloneIsEnough() throws Exception {
        try (var loader = without("tools/jackson")) {
            var probe = probe(loader);
            assertThat(probe.apply("Plain")).isEqualTo("{'firstName':'Ann'} {'firstName':'Ann'}");
            assertThat(probe.apply("Both")).isEqualTo("{'first_name':'Ann'} {'first_name':'Ann'}");
            assertThat(probe.apply("Snake")).isEqualTo("{'firstName':'Ann'} {'firstName':'Ann'}");
            assertThat(probe.apply("OrderId as a key")).isEqualTo("{'firstName':'Ann','orderNumber':7}");
            assertThatThrownBy(() -> probe.apply("OrderId")).hasMessageContaining("Add Jackson 3");
            assertThatThrownBy(() -> probe.apply("Card")).hasMessageContaining("Add Jackson 3");
        }
    }

    @Test
    void aMissingJacksonIsExplained() throws Exception {
        try (var loader = without("/jackson-")) {
            var probe = probe(loader);
            assertThatThrownBy(() -> probe.apply("Plain"))
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageContaining("jackson-databind");
        }
    }

    /** Returns the JSON of a sample as a value and as a key. The tests load this class with a reduced class path. */
    public static class Probe implements Function<String, String> {
        @Override
        public String apply(String sample) {
            return switch (sample) {
                case "Plain" -> encode(Plain.class, new Plain("Ann"));
                case "Both" -> encode(Both.class, new Both("Ann"));
                case "Old" -> encode(Old.class, new Old("Ann"));
                case "Snake" -> encode(Snake.class, new Snake("Ann"));
                case "OrderId as a key" ->
                    Codecs.json(OrderId.class)
                            .encodeKey(new OrderId("Ann", 7))
                            .toUtf8()
                            .replace('"', '\'');
                case "Card" -> encode(Card.class, new Card("secret"));
                default -> encode(OrderId.class, new OrderId("Ann", 7));
            };
        }

        private static <T> String encode(Class<T> type, T value) {
            Codec<T> codec = Codecs.json(type);
            Bytes json = codec.encode(value);
            Bytes key = codec.encodeKey(value);
            if (!codec.decode(json).equals(value) || !codec.decode(key).equals(value)) {
                throw new AssertionError(value + " was not read back");
            }
            return (json.toUtf8() + " " + key.toUtf8()).replace('"', '\'');
        }
    }

    @SuppressWarnings("unchecked")
    private static Function<String, String> probe(ClassLoader loader) throws ReflectiveOperationException {
        return (Function<String, String>)
                loader.loadClass(Probe.class.getName()).getConstructor().newInstance();
    }

    private static URLClassLoader without(String jars) throws Exception {
        List<URL> urls = new ArrayList<>();
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            URL url = new File(entry).toURI().toURL();
            if (!url.getPath().matches(".*(" + jars + ").*")) {
                urls.add(url);
            }
        }
        return new URLClassLoader(urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
    }

    private static Bytes json(String text) {
        return Bytes.utf8(text.replace('\'', '"'));
    }
}
