package io.elastickv.embedded.internal.index;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.index.ClassCode.Reference;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;
import org.junit.jupiter.api.Tag;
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
        assertThat(ClassCode.methodsOf(fileOf(type)).values().stream()
                        .flatMap(List::stream)
                        .map(Reference::signature))
                .containsAll(shown);
    }
}
