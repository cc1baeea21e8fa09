package io.elastickv.vertx;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class ListenHostTest {
    @Test
    void aLocalPublicHostIsPreferredToAWildcard() {
        assertThat(ListenHost.choose("127.0.0.1", "0.0.0.0")).isEqualTo("127.0.0.1");
    }

    @Test
    void theBindHostIsUsedIfThePublicHostIsNotLocal() {
        // The JDK rejects this host without asking a name server.
        assertThat(ListenHost.choose("[elsewhere]", "0.0.0.0")).isEqualTo("0.0.0.0");
    }
}
