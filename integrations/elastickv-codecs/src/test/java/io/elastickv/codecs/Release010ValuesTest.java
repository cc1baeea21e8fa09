package io.elastickv.codecs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.Codecs;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.Base64;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.annotation.JsonDeserialize;
import tools.jackson.databind.annotation.JsonNaming;
import tools.jackson.databind.annotation.JsonSerialize;
import tools.jackson.databind.util.StdConverter;

/** Tests that the values which release 0.1.0 stored and read back correctly can still be read and written. */
final class Release010ValuesTest {
    static final class ToCents extends ValueSerializer<BigDecimal> {
        @Override
        public void serialize(BigDecimal value, JsonGenerator out, SerializationContext context) {
            out.writeNumber(value.movePointRight(2).longValue());
        }
    }

    static final class FromCents extends ValueDeserializer<BigDecimal> {
        @Override
        public BigDecimal deserialize(JsonParser in, DeserializationContext context) {
            return BigDecimal.valueOf(in.getLongValue(), 2);
        }
    }

    static final class ToMillis extends StdConverter<Instant, Long> {
        @Override
        public Long convert(Instant value) {
            return value.toEpochMilli();
        }
    }

    static final class FromMillis extends ValueDeserializer<Instant> {
        @Override
        public Instant deserialize(JsonParser in, DeserializationContext context) {
            return Instant.ofEpochMilli(in.getValueAsLong());
        }
    }

    static final class ToBase64 extends StdConverter<String, String> {
        @Override
        public String convert(String value) {
            return Base64.getEncoder().encodeToString(value.getBytes(UTF_8));
        }
    }

    static final class FromBase64 extends StdConverter<String, String> {
        @Override
        public String convert(String value) {
            return new String(Base64.getDecoder().decode(value), UTF_8);
        }
    }

    /** Writes a different text each time, as encryption with a random nonce does. */
    static final class AddNonce extends StdConverter<String, String> {
        private static final AtomicInteger NONCE = new AtomicInteger();

        @Override
        public String convert(String value) {
            return NONCE.incrementAndGet() + ":" + value;
        }
    }

    static final class RemoveNonce extends StdConverter<String, String> {
        @Override
        public String convert(String value) {
            return value.substring(value.indexOf(':') + 1);
        }
    }

    static final class FromYesOrNo extends ValueDeserializer<Boolean> {
        @Override
        public Boolean deserialize(JsonParser in, DeserializationContext context) {
            return in.getString().equals("Y");
        }
    }

    record Price(
            @JsonSerialize(using = ToCents.class) @JsonDeserialize(using = FromCents.class)
            BigDecimal amount) {}

    record Imported(
            @JsonDeserialize(using = FromCents.class) BigDecimal amount) {}

    record Visit(
            @JsonSerialize(converter = ToMillis.class) @JsonDeserialize(using = FromMillis.class)
            Instant at) {}

    record Note(
            @JsonSerialize(converter = ToBase64.class) @JsonDeserialize(converter = FromBase64.class)
            String text) {}

    record Secret(
            @JsonSerialize(converter = AddNonce.class) @JsonDeserialize(converter = RemoveNonce.class)
            String text) {}

    record Normalized(
            @JsonDeserialize(converter = RemoveNonce.class) String text) {}

    record Consent(
            @JsonDeserialize(using = FromYesOrNo.class) Boolean given) {}

    @JsonNaming(SnakeCaseStrategy.class)
    @JsonIgnoreProperties(ignoreUnknown = true)
    record User(String userName, int loginCount) {}

    /** Returns values, and the JSON that release 0.1.0 writes for them. */
    static Stream<Arguments> stored() {
        return Stream.of(
                arguments(new Price(new BigDecimal("12.50")), "{'amount':12.50}"),
                arguments(new Imported(new BigDecimal("1250")), "{'amount':1250}"),
                arguments(new Visit(Instant.ofEpochSecond(1_700_000_000)), "{'at':'2023-11-14T22:13:20Z'}"),
                arguments(new Note("anna"), "{'text':'anna'}"),
                arguments(new Secret("anna"), "{'text':'anna'}"),
                arguments(new Consent(true), "{'given':true}"),
                arguments(new User("ann", 3), "{'loginCount':3,'userName':'ann'}"));
    }

    @ParameterizedTest
    @MethodSource("stored")
    void jackson3AnnotationsChangeNeitherAnOldValueNorANewOne(Object value, String json) {
        Codec<Object> codec = codecOf(value);
        assertThat(codec.decode(json(json))).isEqualTo(value);
        assertThat(codec.decode(json(json.replace("{", "{'removed':1,")))).isEqualTo(value);
        assertThat(codec.decode(codec.encode(value))).isEqualTo(value);
    }

    @Test
    void theAnnotationsApplyIfTheJsonCouldHaveEitherForm() {
        assertThat(Codecs.json(Price.class).decode(json("{'amount':1250,'removed':1}")))
                .isEqualTo(new Price(new BigDecimal("12.50")));
        assertThat(Codecs.json(Normalized.class).decode(json("{'text':'1:a'}"))).isEqualTo(new Normalized("a"));
    }

    /** Has a flag, a counter and a cache, and no {@code equals}. */
    public static final class Profile {
        private String name = "ann";
        private boolean changed;
        private final long loadedNanos = System.nanoTime();
        private String upperCase;

        public String getName() {
            return name;
        }

        public void setName(String name) {
            this.name = name;
            changed = true;
        }

        public String upperCase() {
            if (upperCase == null) {
                upperCase = name.toUpperCase(Locale.ROOT);
            }
            return upperCase;
        }

        boolean needsSaving() {
            return changed || System.nanoTime() - loadedNanos > 1_000_000_000L;
        }
    }

    /** Has a getter that changes the scale, and an {@code equals} that ignores the scale. */
    public static final class Amount {
        private BigDecimal value = new BigDecimal("1.5");

        public BigDecimal getValue() {
            return value.setScale(2);
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Amount amount && amount.value.compareTo(value) == 0;
        }

        @Override
        public int hashCode() {
            return value.intValue();
        }
    }

    static final class Recent extends LinkedHashMap<String, String> {
        private final int capacity;

        Recent(int capacity) {
            this.capacity = capacity;
            put("a", "b");
        }

        @Override
        protected boolean removeEldestEntry(Map.Entry<String, String> eldest) {
            return size() > capacity;
        }
    }

    record Containers(Collection<String> tags, Map<String, String> recent) {}

    static Stream<Arguments> storable() {
        Profile profile = new Profile();
        assertThat(profile.upperCase()).isEqualTo("ANN");
        return Stream.of(
                arguments(profile, "{'name':'ann'}"),
                arguments(new Amount(), "{'value':1.50}"),
                arguments(new Containers(Set.of("x"), new Recent(5)), "{'recent':{'a':'b'},'tags':['x']}"));
    }

    @ParameterizedTest
    @MethodSource("storable")
    void aValueThatLosesNoVisibleDataIsStored(Object value, String json) {
        assertThat(codecOf(value).encode(value)).isEqualTo(json(json));
    }

    public static final class Wallet {
        public String owner = "ann";
        private long balance;

        public long balance() {
            return balance;
        }
    }

    /** Has a getter that hides the number, and an {@code equals} that compares only the ID. */
    public static final class Card {
        public int id;
        private String number = "1234";

        public String getNumber() {
            return "*".repeat(number.length());
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Card card && card.id == id;
        }

        @Override
        public int hashCode() {
            return id;
        }
    }

    @Test
    void aValueThatLosesVisibleDataIsStillRejected() {
        Wallet wallet = new Wallet();
        wallet.balance = 5;
        assertThatThrownBy(() -> codecOf(wallet).encode(wallet)).hasMessageContaining("value.balance");
        assertThatThrownBy(() -> Codecs.json(Card.class).encode(new Card())).hasMessageContaining("value.number");
    }

    /** Has a private field that {@code equals} compares. */
    public static final class Seat {
        public int row;
        private int number = 0;

        @Override
        public boolean equals(Object other) {
            return other instanceof Seat seat && seat.row == row && seat.number == number;
        }

        @Override
        public int hashCode() {
            return row;
        }
    }

    /** Has a private field that a getter shows under another name. */
    public static final class Invoice {
        private long cents = 0;

        public BigDecimal getTotal() {
            return BigDecimal.valueOf(cents, 2);
        }
    }

    /** Has a private field whose accessor has another type. */
    public static final class Member {
        public int id;
        private String nickname = "";

        public Optional<String> nickname() {
            return Optional.of(nickname);
        }
    }

    static Stream<Arguments> privateData() {
        Seat seat = new Seat();
        seat.number = 7;
        Invoice invoice = new Invoice();
        invoice.cents = 1250;
        Member member = new Member();
        member.nickname = "ann";
        return Stream.of(arguments(seat, "number"), arguments(invoice, "cents"), arguments(member, "nickname"));
    }

    @ParameterizedTest
    @MethodSource("privateData")
    void aPrivateFieldWhoseLossCanBeSeenIsNotTakenForACache(Object value, String field) {
        assertThatThrownBy(() -> codecOf(value).encode(value)).hasMessageContaining("value." + field);
    }

    private static Bytes json(String singleQuoted) {
        return Bytes.utf8(singleQuoted.replace('\'', '"'));
    }

    @SuppressWarnings("unchecked")
    private static Codec<Object> codecOf(Object value) {
        return (Codec<Object>) Codecs.json(value.getClass());
    }
}
