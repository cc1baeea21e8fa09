package io.elastickv.redis.internal.resp;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RealsTest {

    @ParameterizedTest
    @CsvSource({
        "0.1, 0.10000000000000001",
        "-2.5, -2.5",
        "-0.0, -0",
        "1e16, 10000000000000000",
        "1e17, 1e+17",
        "0.0001, 0.0001",
        "0.00001, 1.0000000000000001e-05",
        "4.9e-324, 4.9406564584124654e-324",
        "-Infinity, -inf"
    })
    void numbersHaveSeventeenSignificantDigits(double value, String text) {
        assertThat(Reals.format(value)).isEqualTo(text);
    }
}
