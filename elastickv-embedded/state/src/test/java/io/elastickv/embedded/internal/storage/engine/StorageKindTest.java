package io.elastickv.embedded.internal.storage.engine;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class StorageKindTest {

    /**
     * The main class of a child JVM that checks the engines and prints the result. Each test chooses the JVM's flags.
     */
    static final class StartCheck {
        private StartCheck() {}

        public static void main(String[] args) {
            StorageKind.HEAP.checkStart();
            try {
                StorageKind.OFF_HEAP.checkStart();
                boolean open = Object.class.getModule().isOpen("java.lang", StartCheck.class.getModule());
                System.out.println(open ? "started, and opens java.lang" : "started");
            } catch (StorageException e) {
                System.out.println(e.getMessage());
            }
        }
    }

    @ParameterizedTest
    @EnumSource(StorageKind.class)
    void startsInThisJvm(StorageKind engine) {
        assertThatCode(engine::checkStart).doesNotThrowAnyException();
    }

    /**
     * Chronicle normally compiles a class at startup, and uses internals of the JDK. The engine starts silently only if
     * Chronicle uses the replacements of {@link ChronicleClasses}.
     */
    @Test
    void needsNoFlagsAndWarnsOfNothing() throws Exception {
        String[] flags = {"-ea", "--sun-misc-unsafe-memory-access=allow", "--enable-native-access=ALL-UNNAMED"};
        assertThat(startCheckInAJvmWith(flags))
                .contains("started")
                .doesNotContain("WARN", "ERROR", "Exception", "opens java.lang");
    }

    @Test
    void reportsThatUnsafeIsDenied() throws Exception {
        assertThat(startCheckInAJvmWith("--sun-misc-unsafe-memory-access=deny"))
                .contains("--sun-misc-unsafe-memory-access=allow", "StorageEngine.HEAP")
                .doesNotContain("started");
    }

    @Test
    void reportsMissingModule() throws Exception {
        assertThat(startCheckInAJvmWith("--limit-modules=java.logging,java.management,java.naming,jdk.unsupported"))
                .contains("lacks the module java.compiler")
                .contains("--add-modules")
                .contains("StorageEngine.HEAP")
                .doesNotContain("started");
    }

    private static String startCheckInAJvmWith(String... flags) throws Exception {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.add("-Xmx64m");
        command.addAll(List.of(flags));
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), StartCheck.class.getName()));
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor(60, TimeUnit.SECONDS)).isTrue();
        return output;
    }
}
