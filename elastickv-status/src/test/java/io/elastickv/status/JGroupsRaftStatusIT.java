package io.elastickv.status;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.jgroupsraft.JGroupsRaft;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Tests the status page of a storage-less node on the jgroups-raft engine, which has one shard and no catalog. */
final class JGroupsRaftStatusIT {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @Test
    void everySectionHasData() {
        try (LocalCluster cluster = LocalCluster.builder()
                .engine((builder, members) -> builder.replication(JGroupsRaft.members(members.toArray(String[]::new))))
                .nodes(1)
                .requestTimeout(TIMEOUT)
                .startAndAwaitReady()) {
            DistributedMap<String, String> carts = cluster.node(0).map("carts", Codecs.utf8(), Codecs.utf8());
            carts.put("ann", "one book");
            cluster.node(0)
                    .coordination()
                    .withLease(Duration.ofMinutes(5))
                    .lock("report")
                    .lock();
            StatusPage page = new StatusPage(cluster.startClient("viewer"));

            await().atMost(TIMEOUT).untilAsserted(() -> {
                assertThat(carts.get("ann")).isNotNull();
                JsonNode data = new ObjectMapper().readTree(page.json(0, ""));
                assertThat(data.findValuesAsText("error")).isEmpty();
                assertThat(data.at("/cluster/health").asText()).isEqualTo("HEALTHY");
                assertThat(data.at("/statistics/readMedian").asDouble()).isPositive();
                assertThat(data.at("/cluster/shards/0/slots")).hasToString("[[0,16383]]");
                assertThat(data.at("/maps/rows/0/name").asText()).isEqualTo("carts");
                assertThat(data.at("/locks/rows/0/holders/0/node").asText()).isEqualTo("n0");
                assertThat(data.at("/memory/rows/0/name").asText()).isEqualTo("n0");
                assertThat(data.findValues("bands").stream().flatMap(JsonNode::valueStream))
                        .anyMatch(rate -> rate.asInt() > 0);
            });

            cluster.crash(0);
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(page.json(0, "")).contains("UNAVAILABLE", "not serving"));
        }
    }
}
