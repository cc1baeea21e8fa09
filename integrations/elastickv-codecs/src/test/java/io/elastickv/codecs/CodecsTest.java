package io.elastickv.codecs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.google.protobuf.Struct;
import com.google.protobuf.Value;
import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.Codecs;
import java.time.ZonedDateTime;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CodecsTest {
    record User(String firstName, int visits) {}

    record Visit(ZonedDateTime at, Optional<String> note) {}

    record Key(Set<String> tags, Map<String, Integer> counts, Set<Shape> shapes) {}

    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
    @JsonSubTypes(@JsonSubTypes.Type(value = Dot.class, name = "dot"))
    interface Shape {}

    record Dot(int x) implements Shape {}

    record Names(List<String> all, boolean isOpen) {
        public String getFirst() {
            return all.get(0);
        }
    }

    public static final class Bean {
        private int size;

        public int getSize() {
            return size;
        }

        public void setSize(int size) {
            this.size = size;
        }
    }

    private static final User ANN = new User("Ann", 1);

    @Test
    void jsonKeepsTimesOptionalsAndGenericTypes() {
        var at = ZonedDateTime.parse("2026-01-02T03:04:05.000000006+01:00[Europe/Paris]");
        roundTrip(
                JsonCodecs.of(new TypeReference<List<Visit>>() {}),
                List.of(new Visit(at, Optional.of("a")), new Visit(at, Optional.empty())));
    }

    @Test
    void jsonReadsWhatOtherVersionsWrote() {
        Bytes other = Bytes.utf8("{\"size\":3,\"firstName\":\"Ann\"}");
        assertThat(Codecs.json(User.class).decode(other)).isEqualTo(new User("Ann", 0));
        assertThat(Codecs.json(Bean.class).decode(other).getSize()).isEqualTo(3);
        assertThat(Codecs.json(Visit.class).decode(other).note()).isEmpty();
    }

    @Test
    void jsonOfAKeyIsSortedThroughout() {
        Map<String, Integer> counts = new LinkedHashMap<>();
        counts.put("z", 1);
        counts.put("y", 2);
        var key = new Key(
                new LinkedHashSet<>(List.of("b", "a")), counts, new LinkedHashSet<>(List.of(new Dot(2), new Dot(1))));
        assertThat(roundTrip(Codecs.json(Key.class), key).toUtf8().replace('"', '\''))
                .isEqualTo("{'counts':{'y':2,'z':1},'shapes':[{'@type':'dot','x':1},{'@type':'dot','x':2}],"
                        + "'tags':['a','b']}");
    }

    @Test
    void jsonLeavesOutTheHelpersOfARecord() {

        assertThat(roundTrip(Codecs.json(Names.class), new Names(List.of(), true))
                        .toUtf8())
                .doesNotContain("first");
    }

    @Test
    void jsonRefusesToWriteWhatItCouldNotRead() {
        interface Pet {}
        record Cat(String name) implements Pet {}
        record Owner(Pet pet) {}
        assertThatThrownBy(() -> Codecs.json(Owner.class).encode(new Owner(new Cat("Tom"))))
                .hasMessageContainingAll("Pet", "annotations");
    }

    @Test
    void ownMapperIsUsed() {
        var mapper = JsonCodecs.mapperBuilder()
                .propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
                .build();
        assertThat(roundTrip(JsonCodecs.of(mapper, User.class), ANN).toUtf8()).contains("first_name");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "null", "{", "{} {}", "[]"})
    void jsonRefusesWhatIsNoValue(String text) {
        var codec = Codecs.json(User.class);
        assertThatThrownBy(() -> codec.decode(Bytes.utf8(text))).isInstanceOf(RuntimeException.class);
    }

    @Test
    void kryoTakesOnlyRegisteredClasses() {
        var codec = KryoCodecs.of(Object.class, User.class);
        assertThatThrownBy(() -> codec.encode(new Dot(1))).hasMessageContaining("not registered");
        roundTrip(codec, ANN);
    }

    @Test
    void protobufGivesEqualMessagesEqualBytes() {
        var codec = ProtobufCodecs.of(Struct.getDefaultInstance());
        Value yes = Value.newBuilder().setBoolValue(true).build();
        var one = Struct.newBuilder().putFields("a", yes).putFields("b", yes);
        var other = Struct.newBuilder().putFields("b", yes).putFields("a", yes);
        assertThat(roundTrip(codec, one.build())).isEqualTo(roundTrip(codec, other.build()));
    }

    private static <T> Bytes roundTrip(Codec<T> codec, T value) {
        Bytes bytes = codec.encode(value);
        assertThat(codec.decode(bytes)).isEqualTo(value);
        return bytes;
    }
}
