package io.elastickv.embedded.internal.index;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.Codecs;
import io.elastickv.api.MapIndex.Extractor;
import io.elastickv.api.OrderedCodecs;
import io.elastickv.embedded.internal.index.FunctionVersion.Version;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FunctionInputsTest {

    private static final Pattern SPACES = Pattern.compile(" +");
    private static boolean lenient;
    private static String suffix;

    interface Rule {
        String clean(String text);
    }

    record Cut(int length) implements Rule, UnaryOperator<String> {
        @Override
        public String clean(String text) {
            return text.substring(0, length);
        }

        @Override
        public String apply(String text) {
            return clean(text);
        }
    }

    static final class Strip implements Rule {
        @Override
        public String clean(String text) {
            return text.strip();
        }
    }

    static final class Injected implements Rule {
        String suffix = "";

        @Override
        public String clean(String text) {
            return text + suffix;
        }
    }

    static final class Service {
        private final Rule rule;
        final List<String> unrelated = new ArrayList<>();

        Service(Rule rule) {
            this.rule = rule;
        }

        Extractor<String, String> function() {
            return text -> rule.clean(text);
        }
    }

    enum Level {
        LOW,
        HIGH
    }

    static class Ticket {
        String user = "";
        Level level = Level.LOW;
        Instant time = Instant.EPOCH;

        String getUser() {
            return user;
        }
    }

    private static <V> Version versionOf(Extractor<V, ?> function) {
        return FunctionVersion.of(function, false, Codecs.utf8(), Codecs.utf8());
    }

    private static void assertProvenAndDistinct(Version one, Version same, Version other) {
        assertThat(one.doubt()).isNull();
        assertThat(other.doubt()).isNull();
        assertThat(one.number()).isEqualTo(same.number()).isNotEqualTo(other.number());
    }

    private static Version ofService(Rule rule) {
        return versionOf(new Service(rule).function());
    }

    private static Version ofCallback(UnaryOperator<String> callback) {
        return versionOf((String text) -> Stream.of(text).map(callback).toList());
    }

    private static Version ofWords(Set<String> words) {
        return versionOf((String text) -> words.contains(text));
    }

    @Test
    void ordinaryFunctionsNeedNoStatedVersion() {
        List<Extractor<Ticket, ?>> functions = List.of(
                Ticket::getUser,
                ticket -> ticket.user.toLowerCase(Locale.ROOT) + ticket.level.name(),
                ticket ->
                        SPACES.splitAsStream(ticket.user).map(word -> word + 1).toList(),
                ticket -> ticket.time.atZone(ZoneOffset.UTC).toLocalDate(),
                ticket -> new Cut(ticket.user.length()),
                ticket -> switch (ticket.level) {
                    case LOW -> 1;
                    case HIGH -> 2;
                });
        assertThat(functions).map(function -> versionOf(function).doubt()).containsOnlyNulls();
    }

    @Test
    void theClassAndTheFinalFieldsOfAnInjectedObjectCount() {
        assertProvenAndDistinct(ofService(new Strip()), ofService(new Strip()), ofService(new Cut(1)));
        assertProvenAndDistinct(ofService(new Cut(1)), ofService(new Cut(1)), ofService(new Cut(2)));
        assertProvenAndDistinct(ofCallback(new Cut(1)), ofCallback(new Cut(1)), ofCallback(new Cut(2)));
        assertProvenAndDistinct(ofWords(Set.of("a", "b")), ofWords(Set.of("a", "b")), ofWords(Set.of("a", "c")));
    }

    @Test
    void theDefaultsOfTheJvmCountOnlyIfTheFunctionUsesThem() {
        Locale original = Locale.getDefault(Locale.Category.FORMAT);
        Extractor<String, String> local = text -> String.format("%S", text);
        List<Long> before =
                List.of(versionOf(local).number(), versionOf(String::strip).number());
        try {
            Locale.setDefault(Locale.Category.FORMAT, Locale.forLanguageTag("az-AZ"));
            assertThat(versionOf(local).number()).isNotEqualTo(before.get(0));
            assertThat(versionOf(String::strip).number()).isEqualTo(before.get(1));
        } finally {
            Locale.setDefault(Locale.Category.FORMAT, original);
        }
        assertThat(versionOf((Instant time) -> time.atZone(ZoneId.systemDefault()))
                        .doubt())
                .isNull();
    }

    @Test
    void anInputThatCannotBeComparedCausesADoubt() {
        List<String> filledLater = new ArrayList<>();
        assertThat(ofService(new Injected()).doubt()).contains("Injected.suffix", "not final");
        assertThat(ofService(null).doubt()).contains("Service.rule", "null");
        assertThat(ofService(String::strip).doubt()).contains("another lambda");
        assertThat(versionOf(text -> lenient).doubt()).contains("lenient");
        assertThat(versionOf(text -> System.getenv("RULE")).doubt()).contains("getenv");
        assertThat(versionOf(text -> Boolean.getBoolean("rule")).doubt()).contains("getBoolean");
        assertThat(versionOf(filledLater::contains).doubt()).contains("ArrayList");
        assertThat(versionOf((Rule rule) -> rule.clean("")).doubt()).contains("unknown implementation");
    }

    private static Injected injected(String suffix) {
        Injected bean = new Injected();
        bean.suffix = suffix;
        return bean;
    }

    @Test
    void aMutableFieldIsProvenUntilItChanges() {
        Injected bean = injected("a");
        Version version = ofService(bean);
        Version other = ofService(injected("b"));
        assertThat(version.proof())
                .isNotNull()
                .isEqualTo(ofService(injected("a")).proof());
        assertThat(other.proof()).isNotNull().isNotEqualTo(version.proof());
        assertThat(other.number()).as("a repeated declaration adds no index").isEqualTo(version.number());
        assertThat(version.mutable().haveChanged()).isFalse();
        bean.suffix = "b";
        assertThat(version.mutable().haveChanged()).isTrue();
        bean.suffix = "a";
        assertThat(version.mutable().haveChanged()).isTrue();
    }

    @Test
    void aMutableCollectionIsProvenUntilItChanges() {
        Set<String> words = new HashSet<>(Set.of("a"));
        Version version = ofWords(words);
        assertThat(version.proof())
                .isNotNull()
                .isEqualTo(ofWords(new HashSet<>(words)).proof());
        assertThat(version.mutable().haveChanged()).isFalse();
        words.add("b");
        assertThat(version.mutable().haveChanged()).isTrue();
        assertThat(ofWords(new TreeSet<>(String.CASE_INSENSITIVE_ORDER)).proof())
                .isNull();
    }

    enum Tier {
        GOLD("gold"),
        NONE(null);

        final String label;
        int threshold;

        Tier(String label) {
            this.label = label;
        }
    }

    @Test
    void theFieldsOfAllConstantsOfAnEnumCount() {
        List<Extractor<Tier, ?>> functions = List.of(
                tier -> tier.label + tier.threshold,
                _ -> Stream.of(Tier.values()).map(tier -> tier.threshold).toList());
        for (Extractor<Tier, ?> function : functions) {
            Long before = versionOf(function).proof();
            assertThat(versionOf(function).proof()).isNotNull().isEqualTo(before);
            Tier.GOLD.threshold++;
            assertThat(versionOf(function).proof()).isNotNull().isNotEqualTo(before);
        }
    }

    private static int limit;

    enum Plan {
        FREE,
        PAID;

        static final Plan DEFAULT = FREE;

        final int quota = quota();

        private static int quota() {
            return limit;
        }
    }

    @Test
    void anEnumIsNotInitializedEarlyIfItsConstantsReadOtherState() {
        Version version = versionOf((Plan plan) -> plan.quota);
        assertThat(version.proof()).isNull();
        assertThat(version.doubt()).contains("limit");
        limit = 100;
        assertThat(Plan.DEFAULT.quota).isEqualTo(100);
    }

    @Test
    void aFieldOfSeveralObjectsChangesOnlyOnce() {
        Version version = versionOf((Tier tier) -> tier.threshold);
        for (Tier tier : Tier.values()) {
            tier.threshold++;
            assertThat(version.mutable().countChanged()).isOne();
        }
    }

    static final class Lazy {
        static final String SUFFIX = Objects.requireNonNull(suffix);
    }

    static final class Constants {
        static final Pattern DIGITS = Pattern.compile("[0-9]+");
    }

    @Test
    void aClassIsNotInitializedEarlyIfItsInitializerReadsOtherState() {
        assertThat(versionOf((String text) -> Constants.DIGITS.split(text)).doubt())
                .isNull();
        assertThat(versionOf((String text) -> lenient ? text : Constants.DIGITS.split(text))
                        .proof())
                .isNotNull();
        assertThat(versionOf((String text) -> text + Lazy.SUFFIX).doubt()).contains("suffix");
        suffix = "set later";
        assertThat(Lazy.SUFFIX).isEqualTo("set later");
    }

    static final class DeclaresEarly {
        final Version version = versionOf(this::term);
        private final boolean strips;

        DeclaresEarly(boolean strips) {
            this.strips = strips;
        }

        private String term(String text) {
            return strips ? text.strip() : text;
        }
    }

    @Test
    void aFinalFieldThatItsConstructorHasNotSetCausesADoubt() {
        assertThat(new DeclaresEarly(true).version.doubt()).contains("strips");
    }

    record Settings(int length, String nodeName) {}

    private static Version ofSettings(Settings settings) {
        return versionOf((String text) -> text.substring(settings.length()));
    }

    @Test
    void aFieldThatTheFunctionDoesNotReadDoesNotCount() {
        assertProvenAndDistinct(
                ofSettings(new Settings(1, "a")), ofSettings(new Settings(1, "b")), ofSettings(new Settings(2, "a")));
    }

    static class Trimming implements Codec<String> {
        private final int length;

        Trimming(int length) {
            this.length = length;
        }

        @Override
        public Bytes encode(String text) {
            return Bytes.utf8(text.substring(length));
        }

        @Override
        public String decode(Bytes bytes) {
            return bytes.toUtf8().substring(length);
        }
    }

    static final class Inheriting extends Trimming {
        Inheriting(int length) {
            super(length);
        }
    }

    static final class Configured implements Codec<String> {
        @Override
        public Bytes encode(String text) {
            return Bytes.utf8(text + System.getProperty("suffix"));
        }

        @Override
        public String decode(Bytes bytes) {
            return bytes.toUtf8() + System.getProperty("suffix");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theSettingsOfACodecCount(boolean isForValues) {
        Function<Codec<String>, Version> version = codec -> FunctionVersion.of(
                String::valueOf, false, isForValues ? codec : Codecs.utf8(), isForValues ? Codecs.utf8() : codec);
        List<IntFunction<Codec<String>>> codecs = List.of(
                Trimming::new,
                Inheriting::new,
                length -> Codecs.withoutHashTag(new Inheriting(length)),
                length -> OrderedCodecs.mapped(String.class, OrderedCodecs.string(), new Cut(length), new Cut(length)));
        for (IntFunction<Codec<String>> codec : codecs) {
            assertProvenAndDistinct(
                    version.apply(codec.apply(1)), version.apply(codec.apply(1)), version.apply(codec.apply(2)));
        }
        assertThat(version.apply(new Configured()).proof()).isNull();
    }

    @Test
    void aCodecOfTermsThatCapturesASettingCausesADoubt() {
        Rule rule = new Strip();
        Codec<String> capturing = OrderedCodecs.mapped(String.class, OrderedCodecs.string(), rule::clean, text -> text);
        Codec<String> plain = OrderedCodecs.mapped(String.class, OrderedCodecs.string(), String::strip, text -> text);
        assertThat(FunctionVersion.of(text -> text, false, Codecs.utf8(), capturing)
                        .doubt())
                .isNotNull();
        assertThat(FunctionVersion.of(text -> text, false, Codecs.utf8(), plain).doubt())
                .isNull();
    }
}
