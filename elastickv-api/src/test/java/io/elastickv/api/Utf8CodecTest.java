package io.elastickv.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

class Utf8CodecTest {
    @Test
    void validTextIsDecodedEvenIfItContainsTheReplacementCharacter() {
        for (String text : List.of("", "plain", "\u00e9\u20ac\ud83d\ude00", "a\ufffdb")) {
            assertThat(Codecs.utf8().decode(Bytes.utf8(text))).isEqualTo(text);
        }
    }

    @Test
    void malformedBytesAreRejected() {
        // A stray continuation byte, a truncated sequence, an overlong form, a surrogate, and a value above U+10FFFF.
        for (String hex : List.of("80", "61e282", "c080", "eda080", "f4908080")) {
            Bytes bytes = Bytes.copyOf(HexFormat.of().parseHex(hex));
            assertThatIllegalArgumentException()
                    .as(hex)
                    .isThrownBy(() -> Codecs.utf8().decode(bytes));
        }
    }
}
