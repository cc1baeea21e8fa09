package io.elastickv.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.BindException;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

final class TestClusterIT {

    @Test
    void productionSettingsAreOverridden(@TempDir Path production) {
        TestCluster cluster = TestCluster.builder()
                .names("a")
                .customize(node -> node.name("production")
                        .dataDirectory(production)
                        .storageless()
                        .discovery(List::of)
                        .founder("production"))
                .start();
        try (cluster) {
            assertThat(cluster.node(0).name()).isEqualTo("a");
            assertThat(production).isEmptyDirectory();
        }
        cluster.close();
        assertThatIllegalStateException().isThrownBy(() -> cluster.restart(0)).withMessageContaining("closed");
    }

    @Test
    void invalidSettingsAreReported() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> TestCluster.builder().nodes(0));
        assertThatIllegalArgumentException()
                .isThrownBy(() -> TestCluster.builder().names("a", "a"));
        assertThatIllegalArgumentException()
                .isThrownBy(TestCluster.builder().customize(node -> node.shards(0))::start)
                .withMessageContaining("shards = 0");
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void aPortStaysReservedWhileNoNodeListens() throws IOException {
        try (ReservedPort port = new ReservedPort();
                ServerSocket other = new ServerSocket()) {
            port.prepareForListening();
            other.setReuseAddress(false);
            assertThatThrownBy(() -> other.bind(ReservedPort.address(port.port())))
                    .isInstanceOf(BindException.class);
        }
    }
}
