package io.elastickv.embedded.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks source code rules that the formatter cannot enforce, in all modules. */
final class SourcesTest {

    private static final int MAX_CLASSES = 25;
    private static final int MAX_COLUMNS = 120;
    private static final String PACKAGE_INFO = "package-info.java";

    private static List<Path> sources(String folder) throws IOException {
        List<Path> found = new ArrayList<>();
        try (Stream<Path> top = Files.list(Path.of(".."));
                Stream<Path> integrations = Files.list(Path.of("../integrations"))) {
            for (Path root : Stream.concat(top, integrations)
                    .map(module -> module.resolve(folder))
                    .filter(Files::isDirectory)
                    .toList()) {
                try (Stream<Path> files = Files.walk(root)) {
                    files.filter(file -> file.toString().endsWith(".java")).forEach(found::add);
                }
            }
        }
        assertThat(found).isNotEmpty();
        return found;
    }

    @Test
    void aLargePackageGivesItsReason() throws IOException {
        Map<Path, Long> sizes = sources("src/main").stream()
                .filter(file -> !file.endsWith(PACKAGE_INFO))
                .collect(Collectors.groupingBy(Path::getParent, Collectors.counting()));
        sizes.forEach((folder, classes) -> {
            if (classes > MAX_CLASSES) {
                assertThat(folder.resolve(PACKAGE_INFO)).content().contains("This package is large because");
            }
        });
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
