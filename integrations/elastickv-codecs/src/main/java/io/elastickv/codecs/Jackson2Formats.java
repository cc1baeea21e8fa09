package io.elastickv.codecs;

import com.fasterxml.jackson.annotation.JsonFormat;
import java.time.Month;
import java.time.Year;
import java.util.List;
import java.util.Locale;
import java.util.TimeZone;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.KeyDeserializer;
import tools.jackson.databind.deser.std.StdScalarDeserializer;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.std.ToStringSerializer;

/**
 * Makes Jackson 3 write certain JDK types in the same format as Jackson 2. This class covers only the types for which
 * Jackson 3 has no built-in compatibility setting.
 */
final class Jackson2Formats {
    private Jackson2Formats() {}

    static JsonMapper.Builder applyTo(JsonMapper.Builder builder) {
        return builder.addModule(new SimpleModule("elastickv-jackson2-formats")
                        .addSerializer(Month.class, ToStringSerializer.instance)
                        .addSerializer(Locale.class, ToStringSerializer.instance)
                        .addDeserializer(Locale.class, new LocaleDeserializer())
                        .addKeyDeserializer(Locale.class, new LocaleKeyDeserializer()))
                .withConfigOverride(
                        Year.class, type -> type.setFormat(JsonFormat.Value.forShape(JsonFormat.Shape.STRING)))
                .withConfigOverride(
                        java.sql.Date.class,
                        type -> type.setFormat(
                                JsonFormat.Value.forPattern("yyyy-MM-dd").withTimeZone(TimeZone.getDefault())));
    }

    /** Parses the result of {@link Locale#toString}, such as {@code zh_TW_#Hant}, or a language tag. */
    private static Locale parseLocale(String text) {
        if (!text.contains("_")) {
            return text.contains("-") ? Locale.forLanguageTag(text) : Locale.of(text);
        }
        String[] halves = text.split("_#", 2);
        List<String> base = Stream.concat(Stream.of(halves[0].split("_", 3)), Stream.of("", ""))
                .toList();
        if (halves.length == 1) {
            return Locale.of(base.get(0), base.get(1), base.get(2));
        }
        String suffix = halves[1];
        String script = suffix.matches("[A-Za-z]{4}([_-].*)?") ? suffix.substring(0, 4) : "";
        String extensions = suffix.substring(script.length()).replaceFirst("^[_-]", "");
        if (script.isEmpty() && base.get(2).length() == 2) {
            // The constructor adds the extension of the two special locales ja_JP_JP and th_TH_TH.
            return Locale.of(base.get(0), base.get(1), base.get(2));
        }
        String language = base.get(0).isEmpty() ? "und" : base.get(0);
        return Locale.forLanguageTag(Stream.of(language, script, base.get(1), base.get(2), extensions)
                .filter(part -> !part.isEmpty())
                .collect(Collectors.joining("-"))
                .replace('_', '-'));
    }

    private static final class LocaleDeserializer extends StdScalarDeserializer<Locale> {
        LocaleDeserializer() {
            super(Locale.class);
        }

        @Override
        public Locale deserialize(JsonParser parser, DeserializationContext context) {
            return parser.hasToken(JsonToken.VALUE_STRING)
                    ? parseLocale(parser.getString())
                    : (Locale) context.handleUnexpectedToken(Locale.class, parser);
        }
    }

    private static final class LocaleKeyDeserializer extends KeyDeserializer {
        @Override
        public Object deserializeKey(String key, DeserializationContext context) {
            return parseLocale(key);
        }
    }
}
