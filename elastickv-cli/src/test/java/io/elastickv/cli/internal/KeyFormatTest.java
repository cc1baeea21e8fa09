package io.elastickv.cli.internal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.elastickv.api.Bytes;
import java.io.ByteArrayOutputStream;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

class KeyFormatTest {
    private static final List<String> PIECES = List.of("\\", "x85", "u2028", " ", "'", "\"", "-", "@", "\ufffd", "😀");

    /** Returns a key of bytes, characters that need an escape, and text that resembles an escape. */
    static Bytes randomKey(String prefix, Random random) {
        ByteArrayOutputStream key = new ByteArrayOutputStream();
        key.writeBytes(prefix.getBytes(UTF_8));
        for (int left = random.nextInt(8); left >= 0; left--) {
            switch (random.nextInt(5)) {
                case 0 -> key.write(random.nextInt(256));
                case 1 -> key.writeBytes(Character.toString(random.nextInt(256)).getBytes(UTF_8));
                case 2 ->
                    key.writeBytes(
                            Character.toString(random.nextInt(0x2020, 0x2070)).getBytes(UTF_8));
                default ->
                    key.writeBytes(PIECES.get(random.nextInt(PIECES.size())).getBytes(UTF_8));
            }
        }
        return Bytes.copyOf(key.toByteArray());
    }

    private static KeyFormat with(String... options) {
        return CommandLine.populateCommand(new KeyFormat(), options);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void aPrintedKeyIsAValidArgumentThatNamesTheSameKey(long seed) {
        Random random = new Random(seed);
        KeyFormat plain = with();
        KeyFormat escaped = with("--escaped");
        for (int i = 0; i < 5_000; i++) {
            Bytes key = randomKey("", random);
            String text = TerminalText.requireIntact(TerminalText.escape(ClientArguments.printable(key)));
            assertThat(escaped.parse(text)).isEqualTo(key);
            assertThat(plain.parse(text)).isEqualTo(Bytes.utf8(text));
            assertThat(plain.printedAs(text).orElseGet(() -> plain.parse(text))).isEqualTo(key);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"C:\\temp", "a\\", "\\x4", "\\xzz", "\\u12", "\\ud800"})
    void malformedKeysAreRefusedOnlyWithAnOption(String text) {
        assertThat(with().printedAs(text)).isEmpty();
        for (String option : List.of("--escaped", "--base64")) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> with(option).parse(text))
                    .withMessageStartingWith(option);
        }
    }

    @Test
    void anEscapeThatScanNeverPrintsNeedsTheOption() {
        assertThat(with().printedAs("\\x41")).isEmpty();
        assertThat(with("--escaped").parse("\\x41")).isEqualTo(Bytes.utf8("A"));
    }
}
