package io.elastickv.cli.internal;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * Parses a time as logs, databases and {@code date} print it. The offset is required, because the tool often runs in
 * another time zone than the program that has printed the time.
 */
final class TimeConverter implements ITypeConverter<Instant> {
    private static final Pattern TIME =
            Pattern.compile("([\\d-]+)[T ]([\\d:.,]+) ?(Z|UTC|GMT|[+-][\\d:]+)(?:\\[[^]]+])?");

    @Override
    public Instant convert(String text) {
        Matcher parts = TIME.matcher(text.strip().toUpperCase(Locale.ROOT));
        if (!parts.matches()) {
            throw invalid(text);
        }
        try {
            return LocalDateTime.parse(parts.group(1) + "T" + parts.group(2).replace(',', '.'))
                    .atZone(ZoneId.of(parts.group(3)))
                    .toInstant();
        } catch (DateTimeException e) {
            throw invalid(text);
        }
    }

    private static TypeConversionException invalid(String text) {
        return new TypeConversionException("'" + text + "' is not a date and time with an offset, such as"
                + " 2026-12-30T09:21:40Z or '2026-12-30 10:21+01:00'");
    }
}
