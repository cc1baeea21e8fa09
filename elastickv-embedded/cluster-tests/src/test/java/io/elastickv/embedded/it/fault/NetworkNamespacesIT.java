package io.elastickv.embedded.it.fault;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.NetworkNamespaces;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("netns")
class NetworkNamespacesIT {

    /** On a busy machine, a killed JVM takes seconds to exit, and its namespace exists until then. */
    @Test
    void theNextNetworkIsMadeWhileAProcessOfTheLastIsStillThere() throws IOException, InterruptedException {
        Process late;
        try (NetworkNamespaces network = new NetworkNamespaces(2)) {
            List<String> command = new ArrayList<>(network.prefixOf(0));
            command.addAll(List.of("sh", "-c", "echo there; exec sleep 60"));
            late = new ProcessBuilder(command).start();
            assertThat(late.inputReader().readLine()).isEqualTo("there");
        }
        try (NetworkNamespaces next = new NetworkNamespaces(2)) {
            assertThat(late.isAlive()).isTrue();
            assertThat(next.addressOf(0)).isNotEmpty();
        } finally {
            late.destroyForcibly().waitFor();
        }
    }
}
