package io.elastickv.samples;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.FreePorts;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.List;
import java.util.spi.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the demo in a JVM like those of common container images, which have no compiler and little direct memory. */
@Timeout(300)
@Tag("ci")
class ContainerIT {

    /**
     * The host in the JGroups properties that are meant for another library. The host is a loopback address, so that
     * traffic stays on this machine even if a node wrongly uses those properties.
     */
    private static final String FOREIGN_HOST = "127.0.0.9";

    private static final int LARGE_BYTES = 6_000_000;

    @TempDir
    private Path directory;

    @Test
    void theDemoRunsOnASmallRuntimeWithItsDefaultStorage() throws Exception {
        int port = FreePorts.row(3);
        int redis = FreePorts.row(3);
        String large = "x".repeat(LARGE_BYTES);

        try (ServerSocket foreign = new ServerSocket(0, 1, InetAddress.getByName(FOREIGN_HOST));
                JarProcess demo = JarProcess.demoOn(
                        runtimeWithoutCompiler(),
                        options(foreign.getLocalPort()),
                        directory,
                        "--port",
                        "" + port,
                        "--redis-port",
                        "" + redis)) {
            demo.awaitReady();

            for (int i = 0; i < 3; i++) {
                assertThat(RespConnection.once(redis + i, "SET", "large" + i, large))
                        .isEqualTo("OK");
            }
            for (int i = 0; i < 3; i++) {
                assertThat(RespConnection.once(redis + i, "GET", "large" + (i + 1) % 3))
                        .hasSize(LARGE_BYTES)
                        .isEqualTo(large);
            }
            assertThat(demo.err()).contains("values off heap").doesNotContain("OutOfMemoryError");
        }
    }

    @Test
    void theDemoRunsWithoutUnsafe() throws Exception {
        int port = FreePorts.row(3);
        int redis = FreePorts.row(3);
        String secret = "--secret=0123456789abcdef";
        try (JarProcess demo = JarProcess.demoOn(
                Path.of(System.getProperty("java.home")),
                List.of("--sun-misc-unsafe-memory-access=deny"),
                directory,
                secret,
                "--port=" + port,
                "--redis-port=" + redis)) {
            demo.awaitReady();
            assertThat(RespConnection.once(redis, "SET", "key", "value")).isEqualTo("OK");
            assertThat(RespConnection.once(redis + 1, "GET", "key")).isEqualTo("value");
            assertThat(demo.err()).contains("denies access to sun.misc.Unsafe");
            try (JarProcess client = JarProcess.client(
                    directory, "", secret, "--seeds=127.0.0.1:" + port, "--timeout=30s", "upgrade", "hold")) {
                assertThat(client.awaitExit()).as(client.err()).isZero();
                assertThat(client.out()).contains(", held");
            }
        }
    }

    /**
     * Returns JVM options that include JGroups properties intended for another library in the same JVM. No node listens
     * on the port that these properties name.
     */
    private static List<String> options(int foreignPort) {
        return List.of(
                "-XX:MaxDirectMemorySize=10m",
                "-Djgroups.bind_addr=" + FOREIGN_HOST,
                "-Djgroups.external_addr=" + FOREIGN_HOST,
                "-Djgroups.external_port=" + foreignPort);
    }

    private Path runtimeWithoutCompiler() {
        Path runtime = directory.resolve("runtime");
        StringWriter output = new StringWriter();
        int exit = ToolProvider.findFirst("jlink")
                .orElseThrow()
                .run(
                        new PrintWriter(output),
                        new PrintWriter(output),
                        "--add-modules",
                        "java.compiler,java.logging,java.management,java.naming,java.xml,jdk.unsupported",
                        "--output",
                        runtime.toString());
        assertThat(exit).as(output.toString()).isZero();
        return runtime;
    }
}
