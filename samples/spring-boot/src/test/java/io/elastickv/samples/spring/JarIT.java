package io.elastickv.samples.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.embedded.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the packaged jar, which contains fewer libraries than the test class path. */
class JarIT {
    @Test
    void theJarStartsOffHeapWithoutJvmFlags(@TempDir Path directory) throws Exception {
        Path log = directory.resolve("log");
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-jar",
                        Path.of("target/counters-app.jar").toAbsolutePath().toString(),
                        "--server.port=0",
                        "--elastickv.port=" + FreePorts.choose())
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            await().atMost(Duration.ofMinutes(1))
                    .until(() -> !process.isAlive() || Files.readString(log).contains("Started CounterApplication"));
            assertThat(log).content().contains("node n1 serves at", "values off heap", "Started CounterApplication");
        } finally {
            process.destroyForcibly().waitFor();
        }
    }
}
