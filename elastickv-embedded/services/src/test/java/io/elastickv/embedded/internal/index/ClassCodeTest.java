package io.elastickv.embedded.internal.index;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.elastickv.embedded.internal.index.ClassCode.Reference;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class ClassCodeTest {

    private static byte[] fileOf(Class<?> type) throws IOException {
        try (InputStream in = type.getResourceAsStream(type.getSimpleName() + ".class")) {
            return in.readAllBytes();
        }
    }

    /** These classes have both kinds of switch, wide instructions and lambdas. */
    @ParameterizedTest
    @ValueSource(classes = {Pattern.class, BigDecimal.class, Duration.class})
    void findsEachMemberThatJavapShows(Class<?> type) throws IOException {
        StringWriter listing = new StringWriter();
        PrintWriter out = new PrintWriter(listing);
        ToolProvider.findFirst("javap").orElseThrow().run(out, out, "-c", "-p", type.getName());
        List<String> shown = Pattern.compile(": (?:get|invoke).*// \\w*(?:Method|Field) (?:\\S+\\.)?(\\S+)")
                .matcher(listing.toString())
                .results()
                .map(found -> found.group(1).replaceAll("[\":]", ""))
                .distinct()
                .toList();
        assertThat(shown).hasSizeGreaterThan(50);
        assertThat(new ClassCode(fileOf(type))
                        .methods().values().stream().flatMap(List::stream).map(Reference::signature))
                .containsAll(shown);
    }

    @Test
    void aDamagedFileCausesOnlyAnIoException() throws IOException {
        byte[] intact = fileOf(Selection.class);
        for (int seed = 0; seed < 3_000; seed++) {
            Random random = new Random(seed);
            byte[] file = intact.clone();
            random.ints(3, 0, file.length).forEach(at -> file[at] = (byte) random.nextInt());
            Throwable thrown = catchThrowable(() -> new ClassCode(file).methods());
            assertThat(thrown == null || thrown instanceof IOException)
                    .as("seed %d: %s", seed, thrown)
                    .isTrue();
        }
    }
}
