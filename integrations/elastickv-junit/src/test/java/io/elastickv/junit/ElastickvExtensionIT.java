package io.elastickv.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvException;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.KeyValueStore;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.RegisterExtension;

final class ElastickvExtensionIT {

    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final Bytes KEY = Bytes.utf8("key");

    @Nested
    final class SharedCluster {

        @RegisterExtension
        static final ElastickvExtension ELASTICKV = new ElastickvExtension(
                TestCluster.builder().nodes(3).customize(node -> node.shards(1).requestTimeout(PATIENCE)));

        @Test
        void aNodeThatIsCutOffFailsWhileTheOthersContinue(TestCluster cluster) {
            cluster.cutOff(0);
            KeyValueStore impatient = cluster.node(0).store().withTimeout(Duration.ofMillis(200));
            assertThatThrownBy(() -> impatient.get(KEY)).isInstanceOf(ElastickvException.class);
            cluster.node(1).store().put(KEY, Bytes.utf8("written meanwhile"));

            cluster.reconnect(0);
            assertThat(cluster.node(0).store().get(KEY).orElseThrow().value())
                    .isEqualTo(Bytes.utf8("written meanwhile"));
        }

        @Test
        void aRestartedNodeKeepsItsAddressAndCatchesUp(TestCluster cluster) {
            cluster.stop(1);
            assertThatIllegalStateException().isThrownBy(() -> cluster.node(1)).withMessageContaining("n1 is stopped");
            cluster.node(0).store().put(KEY, Bytes.utf8("written while stopped"));

            ElastickvNode restarted = cluster.restart(1);
            assertThat(restarted.store().get(KEY).orElseThrow().value()).isEqualTo(Bytes.utf8("written while stopped"));
            assertThat(restarted.cluster().localAddress())
                    .isEqualTo(cluster.addresses().get(1));
        }

        @RepeatedTest(2)
        void eachTestStartsWithAllNodesRunningAndConnected(TestCluster cluster) {
            cluster.node(2).store().put(KEY, KEY);
            assertThat(cluster.node(1).store().get(KEY).orElseThrow().value()).isEqualTo(KEY);
            cluster.stop(1);
            cluster.cutOff(2);
        }
    }

    @Nested
    final class ClusterPerTest {

        private static final List<Path> DIRECTORIES = new ArrayList<>();

        @RepeatedTest(2)
        @ExtendWith(ElastickvExtension.class)
        void eachTestHasAnEmptyNode(ElastickvNode node, TestCluster cluster) {
            KeyValueStore store = node.store().withTimeout(PATIENCE);
            assertThat(store.get(KEY)).isEmpty();
            store.put(KEY, KEY);
            assertThat(cluster.dataDirectory(0)).isNotEmptyDirectory();
            DIRECTORIES.add(cluster.dataDirectory(0));
        }

        @AfterAll
        static void theDirectoriesAreDeleted() {
            assertThat(DIRECTORIES)
                    .allSatisfy(path -> assertThat(path.getParent()).doesNotExist());
        }
    }
}
