package io.elastickv.jgroupsraft;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the first program of this engine's manual page in a JVM without flags. */
class FirstProgramIT {
    @TempDir
    Path directory;

    @Test
    void theProgramPrintsTheValueAndEnds() throws Exception {
        Matcher program = Pattern.compile("(?s)```java\\R(.*?)```")
                .matcher(Files.readString(Path.of("../docs/operations/jgroups-raft.md")));
        assertThat(program.find()).isTrue();
        Path source = Files.writeString(
                directory.resolve("HelloRaft.java"),
                program.group(1).replace(".start()", ".port(" + FreePorts.choose() + ").start()"));
        Path output = directory.resolve("output");
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        Process process = new ProcessBuilder(java, "-cp", System.getProperty("java.class.path"), source.toString())
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertThat(process.waitFor(90, SECONDS)).as("ends by itself").isTrue();
        } finally {
            process.destroyForcibly();
        }
        assertThat(process.exitValue()).as("%s", Files.readString(output)).isZero();
        assertThat(Files.readAllLines(output)).contains("world");
    }
}
