package io.elastickv.cli.internal;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.cli.Main;
import io.elastickv.embedded.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

@Timeout(120)
class SecurityOptionsTest {
    /**
     * The test uses an invalid secret. The resulting error proves that the client has read the environment variable, so
     * no cluster is needed.
     */
    @ParameterizedTest
    @CsvSource({
        "ELASTICKV_SHAREDSECRET,short,at least 16 characters",
        "ELASTICKV_SHARED_SECRET,${UNDEFINED_CLUSTER_SECRET},unresolved placeholder"
    })
    void theClientReadsBothSpellingsOfTheVariableLiterally(String variable, String value, String message)
            throws IOException {
        ProcessBuilder client = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("surefire.test.class.path", System.getProperty("java.class.path")),
                        Main.class.getName(),
                        "--seeds=127.0.0.1:" + FreePorts.choose(),
                        "get",
                        "key")
                .redirectErrorStream(true);
        client.environment().keySet().removeIf(name -> name.startsWith("ELASTICKV_"));
        client.environment().put(variable, value);
        assertThat(client.start().getInputStream().readAllBytes()).asString().contains(message);
    }

    @Test
    void theOptionTakesPrecedenceOverTheVariables() {
        Map<String, String> both = Map.of("ELASTICKV_SHARED_SECRET", "first", "ELASTICKV_SHAREDSECRET", "second");
        assertThat(new SecurityOptions().secret(Map.of())).isNull();
        assertThat(new SecurityOptions().secret(both)).isEqualTo("first");
        assertThat(CommandLine.populateCommand(new SecurityOptions(), "--secret=given")
                        .secret(both))
                .isEqualTo("given");
    }
}
