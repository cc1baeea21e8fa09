package io.elastickv.embedded;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a node with heap storage in a JVM that is started without any flags. Such a JVM resembles future Java versions.
 */
@Timeout(120)
class PlainJvmTest {

    /** The program that runs in the JVM without flags. */
    static final class OneNode {
        private OneNode() {}

        public static void main(String[] args) {
            try (ElastickvNode node = Elastickv.builder()
                    .name("n1")
                    .address("127.0.0.1", Integer.parseInt(args[0]))
                    .storage(StorageEngine.HEAP)
                    .dataDirectory(Path.of(args[1]))
                    .start()) {
                node.store().put(Bytes.utf8("key"), Bytes.utf8("value"));
                System.out.println("stored");
            }
        }
    }

    @Test
    void needsNoUnsafe(@TempDir Path directory) throws Exception {
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "--sun-misc-unsafe-memory-access=deny",
                        "-cp",
                        System.getProperty("surefire.test.class.path", System.getProperty("java.class.path")),
                        OneNode.class.getName(),
                        Integer.toString(FreePorts.choose()),
                        directory.toString())
                .redirectErrorStream(true)
                .start();
        assertThat(new String(process.getInputStream().readAllBytes(), UTF_8)).contains("stored");
        assertThat(process.waitFor()).isZero();
    }
}
