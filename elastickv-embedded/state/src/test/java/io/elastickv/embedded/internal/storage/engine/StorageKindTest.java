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
                System.out.println("started");
            } catch (StorageException e) {
                System.out.println(e.getMessage());
            }
        }
    }

    @ParameterizedTest
    @EnumSource(StorageKind.class)
    void startsInAJvmWithTheFlags(StorageKind engine) {
        assertThatCode(engine::checkStart).doesNotThrowAnyException();
    }

    @Test
    void reportsRequiredFlagsAndHeapEngineIfFlagsAreMissing() throws Exception {
        assertThat(startCheckInAJvmWith())
                .contains(StorageKind.requiredFlags(Runtime.version().feature()))
                .contains("StorageEngine.HEAP")
                .doesNotContain("started");
    }

    /**
     * Chronicle normally compiles a class at startup. The child JVM's flags do not give Chronicle access to the
     * compiler, so the engine starts only if Chronicle uses the precompiled {@link ChronicleMutableState}.
     */
    @Test
    void needsNoCompiler() throws Exception {
        assertThat(startCheckInAJvmWith(
                        "--add-opens=java.base/java.lang.reflect=ALL-UNNAMED",
                        "--add-opens=java.base/java.lang=ALL-UNNAMED"))
                .contains("started");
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

    @Test
    void requiredFlagsDependOnJavaVersion() {
        assertThat(StorageKind.requiredFlags(17)).doesNotContain("--enable-native-access");
        assertThat(StorageKind.requiredFlags(22))
                .contains("--enable-native-access")
                .doesNotContain("sun-misc-unsafe");
        assertThat(StorageKind.requiredFlags(25)).contains("--sun-misc-unsafe-memory-access=allow");
    }
}
