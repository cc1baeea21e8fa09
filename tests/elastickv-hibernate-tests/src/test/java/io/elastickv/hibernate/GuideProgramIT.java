package io.elastickv.hibernate;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.meeting.ChildJvm;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the program that opens docs/guide/hibernate.md. It needs its own JVM, because the JCache provider is global. */
class GuideProgramIT {
    private static final String TEST_SETTINGS = ".port(0).requestTimeout(java.time.Duration.ofSeconds(60))";

    @Test
    void theProgramPrintsWhatTheGuideShows(@TempDir Path directory) throws Exception {
        String program = Files.readString(Path.of("../../docs/guide/hibernate.md"))
                .split("```(java)?", 3)[1]
                .replace("Elastickv.builder()", "Elastickv.builder()" + TEST_SETTINGS);
        Path source = Files.writeString(directory.resolve("Articles.java"), program);
        String classPath = System.getProperty("java.class.path") + File.pathSeparator + directory;
        assertThat(ToolProvider.getSystemJavaCompiler()
                        .run(null, null, null, "-proc:none", "-cp", classPath, source.toString()))
                .isZero();

        Path output = directory.resolve("output");
        Process process = new ProcessBuilder(ChildJvm.command("-cp", classPath, "Articles"))
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertThat(process.waitFor(2, TimeUnit.MINUTES)).isTrue();
            assertThat(Files.readAllLines(output))
                    .contains(program.split("; // ", 2)[1].split("\\R", 2)[0]);
            assertThat(process.exitValue()).isZero();
        } finally {
            process.destroyForcibly();
        }
    }
}
