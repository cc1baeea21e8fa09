package io.elastickv.rocksdb.internal.db;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class NativeLibraryTest {

    /** The messages are those of the dynamic linkers of musl and glibc. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "Error loading shared library libstdc++.so.6: No such file or directory",
                "libstdc++.so.6: cannot open shared object file: No such file or directory"
            })
    void aMissingSystemLibraryIsNotBlamedOnTheDirectory(String message) {
        assertThat(NativeLibrary.describeFailure("/tmp", new UnsatisfiedLinkError(message)))
                .contains("libstdc++ on Alpine")
                .doesNotContain("noexec");
    }
}
