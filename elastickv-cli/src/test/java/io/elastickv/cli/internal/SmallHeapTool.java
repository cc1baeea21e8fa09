package io.elastickv.cli.internal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Runs one command of the executable jar with a heap of 128 MiB. */
final class SmallHeapTool {

    private SmallHeapTool() {}

    /** Runs a command that must succeed, and returns everything that the command has printed. */
    static String run(String... arguments) throws IOException, InterruptedException {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        List<String> command = new ArrayList<>(
                List.of(java, "-Xmx128m", "-XX:+ExitOnOutOfMemoryError", "-jar", JarConsole.BUILT_JAR.toString()));
        command.addAll(List.of(arguments));
        command.add("--timeout=60s");
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        try {
            String printed = new String(process.getInputStream().readAllBytes(), UTF_8);
            assertThat(process.waitFor()).as(printed).isZero();
            return printed;
        } finally {
            process.destroyForcibly();
        }
    }
}
