package io.elastickv.cli.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class WordsTest {

    @ParameterizedTest
    @ValueSource(strings = {"C:\\temp\\new\\", "\\\\host\\share", "O'Brien", "5\"", "{\"a\":\"b \\\" c\"}", "a\u3000"})
    void anUnquotedWordIsTakenAsWritten(String word) {
        assertThat(Words.of(" put\tkey  " + word + " ")).containsExactly("put", "key", word);
    }

    @Test
    void theValueOfAnOptionMayBeQuotedButAValueThatLooksLikeAnOptionIsKept() {
        assertThat(Words.of("scan --prefix=\"a b\" --limit='5'")).containsExactly("scan", "--prefix=a b", "--limit=5");
        assertThat(Words.of("put key -- --name=\"a\"")).containsExactly("put", "key", "--", "--name=\"a\"");
    }

    @Test
    void aBackslashEscapesOnlyInsideDoubleQuotes() {
        assertThat(Words.of("'a\\\\ \\' \"C:\\dir \\\"x\\\" \\\\\" ''"))
                .containsExactly("a\\\\ \\", "C:\\dir \"x\" \\", "");
    }

    @ParameterizedTest
    @ValueSource(strings = {"\"secret", "'secret", "\"secret\\\"", "\"secret\"x", "'secret''s'"})
    void aQuotedWordThatDoesNotEndProperlyIsRefused(String word) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Words.of("put key " + word))
                .withMessageContaining("word 3")
                .withMessageNotContaining("secret");
    }

    @Test
    void everyTextSurvivesQuotingAndNoLineBreaksTheParser() {
        long seed = 54;
        Random random = new Random(seed);
        for (int round = 0; round < 5_000; round++) {
            String text = random.ints(random.nextInt(10), 0, 8)
                    .mapToObj(index -> String.valueOf("a \t\\\"'$#".charAt(index)))
                    .collect(Collectors.joining());
            String quoted = '"' + text.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
            assertThat(Words.of(quoted + " " + quoted)).as("seed %d", seed).containsExactly(text, text);
            try {
                assertThat(String.join("", Words.of(text)).replaceAll("[^a$#]", ""))
                        .as("seed %d", seed)
                        .isEqualTo(text.replaceAll("[^a$#]", ""));
            } catch (IllegalArgumentException e) {
                assertThat(e).as("seed %d", seed).hasMessageContaining("quotation mark");
            }
        }
    }
}
