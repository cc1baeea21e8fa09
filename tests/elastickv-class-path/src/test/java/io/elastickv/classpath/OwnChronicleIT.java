package io.elastickv.classpath;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.Elastickv;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import net.openhft.chronicle.map.ChronicleMap;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that a node neither uses nor changes the Chronicle libraries of the application. */
@Timeout(180)
class OwnChronicleIT {

    /** A persisted map needs the internals of the JDK and the compiler, which the node's copy does without. */
    static final class Application {
        public static void main(String[] args) throws Exception {
            if (Boolean.parseBoolean(args[0])) {
                useNode();
                System.out.println("property: " + System.getProperty("of.application"));
            }
            try (ChronicleMap<Long, Long> map =
                    ChronicleMap.of(Long.class, Long.class).entries(10).createPersistedTo(new File("map"))) {
                map.put(1L, 2L);
                useNode();
                System.out.println("own map: " + map.get(1L));
            }
            Thread.getAllStackTraces().keySet().forEach(thread -> System.out.println("thread: " + thread.getName()));
        }

        private static void useNode() {
            try (ElastickvNode node = Elastickv.builder()
                    .name("n1")
                    .port(0)
                    .shards(1)
                    .requestTimeout(Duration.ofMinutes(1))
                    .dataDirectory(Path.of("data"))
                    .start()) {
                node.store().put(Bytes.utf8("hello"), Bytes.utf8("world"));
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void bothCopiesWorkWhicheverStartsFirst(boolean nodeFirst, @TempDir Path directory) throws Exception {
        // Chronicle copies this file into the system properties.
        Files.writeString(directory.resolve("system.properties"), "of.application=loaded");
        try (ChildJvm application = ChildJvm.start(
                directory,
                "--add-opens=java.base/java.lang.reflect=ALL-UNNAMED",
                "--add-opens=java.base/java.lang=ALL-UNNAMED",
                "--add-exports=java.base/sun.nio.ch=ALL-UNNAMED",
                "--add-exports=jdk.compiler/com.sun.tools.javac.file=ALL-UNNAMED",
                Application.class.getName(),
                "" + nodeFirst)) {

            assertThat(application.process().waitFor()).as(application.output()).isZero();
            assertThat(application.output())
                    .contains("values off heap in Chronicle Map", "own map: 2")
                    .containsOnlyOnce("thread: background~resource~releaser")
                    .doesNotContain("property: loaded");
        }
    }
}
