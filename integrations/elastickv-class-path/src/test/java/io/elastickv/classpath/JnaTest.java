package io.elastickv.classpath;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** The JNA that Chronicle Map needs can displace the JNA of other libraries, such as Testcontainers. */
class JnaTest {

    @Test
    void theLibraryRunsOnAppleSilicon() {
        assertThat(JnaTest.class.getResource("/com/sun/jna/darwin-aarch64/libjnidispatch.jnilib"))
                .isNotNull();
    }
}
