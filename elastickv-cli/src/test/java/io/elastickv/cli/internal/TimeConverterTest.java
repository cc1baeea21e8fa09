package io.elastickv.cli.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine.TypeConversionException;

final class TimeConverterTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            2026-12-30T09:21:40.508Z                 | 09:21:40.508
            2026-12-30t09:21:40z                     | 09:21:40
            2026-12-30T10:21+01:00                   | 09:21:00
            2026-12-30 10:21:40.508123+01            | 09:21:40.508123
            2026-12-29 23:51:40 -0930                | 09:21:40
            2026-12-30 09:21:40,508 UTC              | 09:21:40.508
            2026-12-30T10:21:40+01:00[Europe/Berlin] | 09:21:40
            """)
    void ordinarySpellingsAreAccepted(String text, String expected) {
        assertThat(new TimeConverter().convert(text)).isEqualTo("2026-12-30T" + expected + "Z");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "2026-12-30", "2026-12-30T09:21:40", "2026-02-30T09:21Z", "2026-12-30T09:21+25"})
    void anAmbiguousOrImpossibleTimeIsRefusedWithAnExample(String text) {
        assertThatThrownBy(() -> new TimeConverter().convert(text))
                .isInstanceOf(TypeConversionException.class)
                .hasMessageContaining("with an offset, such as");
    }
}
