package io.elastickv.embedded.internal.storage.engine;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.InputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ChronicleProbeTest {
    @Test
    void theRecommendedVersionIsTheTestedVersionAndPasses() {
        StorageKind.OFF_HEAP.checkStart();
        assertThat(StorageKind.library("chronicle-map")).isEqualTo("chronicle-map " + StorageKind.CHRONICLE_VERSION);
    }

    @ParameterizedTest
    @CsvSource({
        "tierFreeListOuterSize, removedField, NoSuchFieldError",
        "tierFreeListOuterSize, chunkSize, unknown memory layout",
        "tierIndexToBaseAddr, removedMethod, NoSuchMethodError"
    })
    void anotherLayoutIsRefusedWithTheTrueReason(String member, String replacement, String reason) throws Exception {
        StorageKind.OFF_HEAP.checkStart();
        Class<?> kind = withLookupUsing(member, replacement).loadClass(StorageKind.class.getName());

        assertThatThrownBy(() -> kind.getMethod("checkStart")
                        .invoke(kind.getField("OFF_HEAP").get(null)))
                .cause()
                .hasMessageContainingAll(reason, "chronicle-core")
                .hasMessageNotContaining("--add-opens");
    }

    /** Loads this package again, with a lookup that disagrees with Chronicle Map about one field or method. */
    private static ClassLoader withLookupUsing(String member, String replacement) {
        return new ClassLoader(StorageKind.class.getClassLoader()) {
            @Override
            protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
                if (!name.startsWith(StorageKind.class.getPackageName()) || findLoadedClass(name) != null) {
                    return super.loadClass(name, resolve);
                }
                try (InputStream in = getResourceAsStream(name.replace('.', '/') + ".class")) {
                    String code = new String(in.readAllBytes(), ISO_8859_1);
                    if (name.equals(ChronicleLookup.class.getName())) {
                        code = code.replace((char) member.length() + member, (char) replacement.length() + replacement);
                    }
                    return defineClass(name, code.getBytes(ISO_8859_1), 0, code.length());
                } catch (IOException e) {
                    throw new ClassNotFoundException(name, e);
                }
            }
        };
    }
}
