package io.elastickv.cli.internal.jsonl;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.elastickv.api.Bytes;
import io.elastickv.api.Limits;
import io.elastickv.embedded.internal.shared.HiddenKeys;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class EntryFormatTest {

    private static final List<Entry> SAMPLE = List.of(
            new Entry(Bytes.utf8("grüße"), Bytes.utf8("東京 😀\n\"x\"\u2028"), null),
            new Entry(Bytes.utf8("ekv:map:a%3Ab:k:1"), Bytes.empty(), Instant.parse("2031-01-31T09:30:00.250Z")),
            new Entry(Bytes.copyOf(new byte[] {-1}), Bytes.copyOf(new byte[] {0, 1}), null));
    private static final String LINES = """
            {"key":"grüße","value":"東京 😀\\n\\"x\\"\\u2028"}
            {"map":"a:b","key":"k:1","value":"","expiresAt":"2031-01-31T09:30:00.250Z"}
            {"key":{"base64":"/w=="},"value":{"base64":"AAE="}}
            """;

    private static byte[] write(List<Entry> entries) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        EntryWriter writer = new EntryWriter(out);
        for (Entry entry : entries) {
            writer.write(entry);
        }
        writer.flush();
        return out.toByteArray();
    }

    private static List<Entry> read(byte[] file) throws IOException {
        EntryReader reader = new EntryReader(new ByteArrayInputStream(file));
        List<Entry> entries = new ArrayList<>();
        for (Entry entry = reader.next(); entry != null; entry = reader.next()) {
            entries.add(entry);
        }
        return entries;
    }

    private static void assertRefused(byte[] file, String message) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> read(file))
                .withMessageContaining(message)
                .withMessageNotContaining("secret");
    }

    @Test
    void writesTextAsTextAndOtherBytesAsBase64() throws IOException {
        assertThat(new String(write(SAMPLE), UTF_8)).isEqualTo(LINES);
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
    void readsAFileAsEditorsSaveIt(String encoding) throws IOException {
        for (String text : List.of(
                LINES,
                "\ufeff" + LINES,
                LINES.replaceAll("(?m)^", "\ufeff"),
                LINES.strip(),
                LINES.replace("\n", "\r"),
                LINES.replace("\n", " \t\r\n\r\n"),
                LINES.replace(",", ",\n  "),
                LINES.replace("T09:30:00.250Z", " 09:30:00.25+00"),
                LINES.replace("09:30:00.250Z", "15:00:00.250+0530"),
                LINES.replace("09:30:00.250Z", "10:30:00.25+01:00"))) {
            assertThat(read(text.getBytes(encoding))).as(text).isEqualTo(SAMPLE);
        }
    }

    @Test
    void storesNumbersAsTheyAreWritten() throws IOException {
        assertThat(read("{\"key\":9007199254740993,\"value\":1.50,\"map\":null,\"expiresAt\":null}".getBytes(UTF_8)))
                .containsExactly(new Entry(Bytes.utf8("9007199254740993"), Bytes.utf8("1.50"), null));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {"key":"k","value":"v","secret":1}                        | the entry has an unknown field
            {"key":"k","value":"v","value":"secret"}                  | the entry has the field value twice
            {"key":"k","value":null}                                  | the entry needs the field value
            {"key":"","value":"v"}                                    | a key outside a map must not be empty
            {"map":"","key":"k","value":"v"}                          | map must be a string
            {"key":"k","value":{"secret":"AA=="}}                     | value must be a string or
            {"key":"k","value":{"base64":"secret!"}}                  | value is not valid Base64
            {"key":"k","value":"v","expiresAt":"2031-01-31T09:30:00"} | expiresAt must be a time with an offset
            {"key":"k","value":"v","expiresAt":1927618200}            | expiresAt must be a time with an offset
            {"key":"k","value":"\\ud800"}                             | the text is not valid Unicode
            {"key":"k","value":secret}                                | the entry is not valid JSON
            secret                                                    | the entry is not valid JSON
            ["secret"]                                                | expected one object on each line
            {"key":"k","value":"secret                                | the file ends inside this entry
            """)
    void namesTheLineAndTheMistakeButNotTheValue(String line, String message) {
        assertRefused((LINES + line).getBytes(UTF_8), "line 4: " + message);
    }

    @ParameterizedTest
    @CsvSource({
        "UTF-8, c0af",
        "UTF-8, e080af",
        "UTF-8, eda0bdedb880",
        "UTF-8, f4908080",
        "UTF-8, e282",
        "UTF-16LE, 00d8",
        "UTF-16BE, dc00",
        "UTF-32BE, 00110000"
    })
    void refusesMalformedUnicodeWithItsLine(String encoding, String malformed) throws IOException {
        ByteArrayOutputStream file = new ByteArrayOutputStream();
        file.write((LINES.repeat(100) + "{\"key\":\"k\",\"value\":\"secret").getBytes(encoding));
        file.write(HexFormat.of().parseHex(malformed));
        file.write(("ab\"}\n" + LINES).getBytes(encoding));
        assertRefused(file.toByteArray(), "line 301: the text is not valid Unicode");
    }

    @ParameterizedTest
    @ValueSource(strings = {"\\ud800", "\\udc00", "\\ud800x"})
    void refusesALoneSurrogateInALargeValue(String escape) {
        String line = "{\"key\":\"k\",\"value\":\"" + "x".repeat(20_000) + escape + "\"}";
        assertRefused((LINES + line).getBytes(UTF_8), "line 4: the text is not valid Unicode");
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE"})
    void recognizesATruncatedFileWhereverItWasCut(String encoding) throws IOException {
        for (String last : LINES.lines().toList()) {
            byte[] file = (LINES + last).getBytes(encoding);
            for (int length = (LINES + "{").getBytes(encoding).length; length < file.length; length++) {
                assertRefused(Arrays.copyOf(file, length), "line 4: the file ends inside this entry");
            }
        }
    }

    @Test
    void keepsAByteOrderMarkInsideAText() throws IOException {
        assertThat(read("{\"key\":\"k\",\"value\":\"\ufeffv\"}".getBytes(UTF_8)))
                .containsExactly(new Entry(Bytes.utf8("k"), Bytes.utf8("\ufeffv"), null));
    }

    @Test
    void refusesAFileInAnotherEncoding() {
        assertRefused("{\"key\":\"k\",\"value\":\"café\"}".getBytes(ISO_8859_1), "save the file as UTF-8");
    }

    @Test
    void refusesReservedKeysAndOversizedEntries() throws IOException {
        Bytes hidden = HiddenKeys.of(HiddenKeys.SETTING, 0, new byte[1]);
        assertRefused(write(List.of(new Entry(hidden, Bytes.empty(), null))), "reserved");
        Bytes longKey = Bytes.utf8("k".repeat(Limits.MAX_KEY_BYTES + 1));
        assertRefused(write(List.of(new Entry(longKey, Bytes.empty(), null))), "too large");
        for (String value : List.of(
                "\"" + "é".repeat(Limits.MAX_VALUE_BYTES / 2 + 1) + "\"",
                "{\"base64\":\"" + Base64.getEncoder().encodeToString(new byte[Limits.MAX_VALUE_BYTES + 1]) + "\"}")) {
            assertRefused(("{\"key\":\"k\",\"value\":" + value + "}").getBytes(UTF_8), "too large");
        }
    }

    @Test
    void randomEntriesReturnUnchanged() throws IOException {
        List<String> parts = List.of("ekv:map:", ":", "%", "%3A", "{", "a", "é", "😀", "\u0085", "\r", "\\", "\0");
        for (int seed = 0; seed < 2_000; seed++) {
            Random random = new Random(seed);
            StringBuilder text = new StringBuilder(random.nextBoolean() ? "ekv:map:" : "k");
            random.ints(random.nextInt(6), 0, parts.size()).forEach(i -> text.append(parts.get(i)));
            byte[] binary = new byte[random.nextInt(8)];
            random.nextBytes(binary);
            Bytes value = random.nextBoolean()
                    ? Bytes.copyOf(binary)
                    : Bytes.utf8(text.toString().repeat(seed % 20 == 0 ? 5_000 : 1));
            Instant expiresAt = Instant.ofEpochMilli(random.nextLong(Long.MAX_VALUE));
            List<Entry> entries = List.of(new Entry(Bytes.utf8(text.toString()), value, expiresAt));
            assertThat(read(write(entries))).as("seed %d", seed).isEqualTo(entries);
        }
    }

    @Test
    void aDamagedFileIsReadOrRefusedWithALineNumber() {
        for (int seed = 0; seed < 10_000; seed++) {
            Random random = new Random(seed);
            byte[] file = LINES.getBytes(UTF_8);
            for (int i = random.nextInt(3); i >= 0; i--) {
                file[random.nextInt(file.length)] =
                        random.nextBoolean() ? (byte) random.nextInt() : file[random.nextInt(file.length)];
            }
            try {
                read(file);
            } catch (IOException | RuntimeException e) {
                assertThat(e)
                        .as("seed %d", seed)
                        .isInstanceOf(IllegalArgumentException.class)
                        .hasMessageStartingWith("line ");
            }
        }
    }
}
