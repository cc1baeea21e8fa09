package io.elastickv.embedded.internal.index;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Codec;
import io.elastickv.api.Codecs;
import io.elastickv.api.MapIndex;
import io.elastickv.api.OrderedCodecs;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class FunctionVersionTest {

    @TempDir
    Path directory;

    private static long versionOf(MapIndex.Extractor<String, ?> function) {
        return FunctionVersion.of(function, false, Codecs.utf8(), Codecs.utf8()).number();
    }

    private static MapIndex.Extractor<String, String> appending(Object suffix) {
        return value -> value + suffix;
    }

    @Test
    void theMethodAndTheCapturedConstantsCount() {
        assertThat(versionOf(String::strip)).isEqualTo(versionOf(String::strip)).isNotEqualTo(versionOf(String::trim));
        assertThat(versionOf(appending(List.of(1))))
                .isEqualTo(versionOf(appending(List.of(1))))
                .isNotEqualTo(versionOf(appending(List.of(2))));
        assertThat(versionOf(appending(new Object()))).isEqualTo(versionOf(appending(new Object())));
    }

    @Test
    void thePartsOfACodecCount() {
        Function<Codec<?>, Long> version =
                part -> FunctionVersion.of(Object::toString, false, Codecs.utf8(), OrderedCodecs.tuple(part))
                        .number();
        assertThat(version.apply(OrderedCodecs.string()))
                .isEqualTo(version.apply(OrderedCodecs.string()))
                .isNotEqualTo(version.apply(OrderedCodecs.descending(OrderedCodecs.string())));
    }

    @Test
    void theCodeThatAFunctionCallsCounts() throws Exception {
        assertThat(compiled("strip", 1)).isEqualTo(compiled("strip", 2)).isNotEqualTo(compiled("trim", 1));
    }

    @Test
    void aClassFileThatIsTooNewCausesADoubt() throws Exception {
        Path build = compile("strip", 1);
        assertThat(versionIn(build).doubt()).isNull();
        Path deep = build.resolve("com/example/Deep.class");
        byte[] file = Files.readAllBytes(deep);
        ByteBuffer.wrap(file).putShort(6, (short) 999); // This is the major version.
        Files.write(deep, file);
        assertThat(versionIn(build).doubt()).contains("com.example.Deep", "too new");
    }

    private long compiled(String method, int unrelated) throws Exception {
        return versionIn(compile(method, unrelated)).number();
    }

    private Path compile(String method, int unrelated) throws Exception {
        Path build = Files.createTempDirectory(directory, "build");
        Path source = Files.writeString(build.resolve("App.java"), """
                package com.example;
                public class App {
                    public static io.elastickv.api.MapIndex.Extractor<String, String> term = v -> Names.of(v) + 1e9;
                }
                class Names { static String of(String v) { return Deep.of(v, 5_000_000_000L); } }
                class Deep { static String of(String v, long n) { return v.%s(); } }
                class Unrelated { int n = %d; }
                """.formatted(method, unrelated));
        assertThat(ToolProvider.getSystemJavaCompiler()
                        .run(null, null, null, "-proc:none", "-d", build.toString(), source.toString()))
                .isZero();
        return build;
    }

    @SuppressWarnings("unchecked")
    private FunctionVersion.Version versionIn(Path build) throws Exception {
        try (var loader =
                new URLClassLoader(new URL[] {build.toUri().toURL()}, getClass().getClassLoader())) {
            var function = (MapIndex.Extractor<String, ?>)
                    loader.loadClass("com.example.App").getField("term").get(null);
            return FunctionVersion.of(function, false, Codecs.utf8(), Codecs.utf8());
        }
    }
}
