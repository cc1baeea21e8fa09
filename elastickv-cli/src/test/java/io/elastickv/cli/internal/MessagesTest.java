package io.elastickv.cli.internal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.embedded.FreePorts;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the messages that need no cluster. */
class MessagesTest {

    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();

    private int run(String line) {
        return Client.run(
                "tool", line.split(" "), new PrintStream(out, true, UTF_8), new PrintStream(err, true, UTF_8));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            --timeout 0s | --timeout 0s: must be between 1ms and 1h
            --timeout 90m | --timeout 90m: must be between 1ms and 1h
            --seeds 127.0.0.1:x | --seeds 127.0.0.1:x:
            --host 0.0.0.0 | --host 0.0.0.0 is a wildcard address
            --secret short | --secret (or ELASTICKV_SHARED_SECRET): needs at least 16 characters
            --tls no-such-directory | --tls:
            """)
    void theBuildersErrorsNameTheOption(String option, String message) {
        String seeds = option.startsWith("--seeds") ? "" : " --seeds 127.0.0.1:" + FreePorts.choose();
        assertThat(run("status " + option + seeds)).as("%s", err).isEqualTo(ExitCode.USAGE);
        assertThat(err.toString(UTF_8)).startsWith("invalid: " + message).doesNotContain("bindAddress");
        assertThat(out.size()).isZero();
    }

    @Test
    void aTimeoutIsWrittenAsTheUserTypesIt() {
        assertThat(run("status --timeout 10ms --seeds 127.0.0.1:" + FreePorts.choose()))
                .isEqualTo(ExitCode.NOT_APPLIED);
        assertThat(err.toString(UTF_8)).contains("is not ready after 10ms");
    }

    @Test
    void theNamesOfFilesAreNotRewritten() {
        String message = "file /timeout = PT1S/OVER_EXISTING: there is no such file";
        assertThat(FlagNames.inError(message, "--within")).isEqualTo(message);
    }

    @ParameterizedTest
    @CsvSource({"--json get", "get --json", "get key --timeout soon --json", "--json status --timeout 0s"})
    void anInvalidCommandLineIsReportedAsJson(String line) {
        assertThat(run(line)).isEqualTo(ExitCode.USAGE);
        assertThat(out.toString(UTF_8).lines())
                .singleElement()
                .asString()
                .startsWith("{\"error\":{\"exitCode\":2,\"kind\":\"invalid\",\"message\":\"");
        assertThat(err.size()).isZero();
    }

    @ParameterizedTest
    @CsvSource({
        "copy-redis --from a --to b redis://:hunter2@c",
        "copy-redis --from --to=redis://ann:hunter2@c",
        "saved place jdbc:h2:mem:a;PASSWORD=hunter2",
        "saved place --url=jdbc:postgresql:a?password=hunter2",
        "bogus --secret hunter2"
    })
    void aWrongCommandLineIsReportedWithoutItsPasswords(String line) {
        PrintStream said = new PrintStream(err, true, UTF_8);
        InputStream batch = new ByteArrayInputStream(line.getBytes(UTF_8));

        assertThat(run(line)).isEqualTo(ExitCode.USAGE);
        assertThat(Client.run("tool", new String[0], batch, said, said)).isEqualTo(ExitCode.USAGE);

        assertThat(err.toString(UTF_8)).contains("may contain a password").doesNotContain("hunter2");
    }

    @Test
    void jsonIsAsciiAndKeepsBinaryKeys() {
        assertThat(Json.format(List.of(Bytes.utf8("ü\u009b\u001b"), Bytes.copyOf(new byte[] {(byte) 0xff}))))
                .isEqualTo("[\"\\u00FC\\u009B\\u001B\",{\"base64\":\"/w==\"}]");
    }

    @Test
    void textCannotChangeItsDirectionOrStartAControlSequence() {
        assertThat(TerminalText.escape("ü" + (char) 0x202e + "\u009b\r")).isEqualTo("ü\\u202e\\x9b\\x0d");
    }

    @Test
    void progressIsPrintedForEachStageAndThenEveryTwoSeconds() {
        List<String> lines = new ArrayList<>();
        AtomicLong nanos = new AtomicLong();
        ProgressLines progress = new ProgressLines(lines::add, nanos::get);
        progress.report("verifying", "1%");
        progress.report("verifying", "2%");
        progress.report("importing", "0%");
        nanos.addAndGet(TimeUnit.SECONDS.toNanos(2));
        progress.report("importing", "0%");
        progress.report("importing", "50%");
        progress.report("importing", "51%");
        assertThat(lines).containsExactly("verifying: 1%", "importing: 0%", "importing: 50%");
    }
}
