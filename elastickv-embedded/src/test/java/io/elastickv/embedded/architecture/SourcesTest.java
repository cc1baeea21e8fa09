package io.elastickv.embedded.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks source code rules that the formatter cannot enforce, in all modules. */
final class SourcesTest {

    private static final int MAX_COLUMNS = 120;

    /** Returns the Java files in the given folder of every module. */
    static List<Path> sources(String folder) throws IOException {
        List<Path> found = new ArrayList<>();
        for (String parent : List.of("..", ".", "../integrations", "../tests", "../benchmarks", "../samples")) {
            try (Stream<Path> modules = Files.list(Path.of(parent))) {
                for (Path root : modules.map(module -> module.resolve(folder))
                        .filter(Files::isDirectory)
                        .toList()) {
                    try (Stream<Path> files = Files.walk(root)) {
                        files.filter(file -> file.toString().endsWith(".java")).forEach(found::add);
                    }
                }
            }
        }
        assertThat(found).isNotEmpty();
        return found;
    }

    @Test
    void noLineOfMainCodeIsTooLong() throws IOException {
        for (Path file : sources("src/main")) {
            assertThat(Files.readAllLines(file))
                    .as("%s", file)
                    .filteredOn(line -> line.length() > MAX_COLUMNS)
                    .isEmpty();
        }
    }
}
