package io.elastickv.jgroupsraft.internal.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.KeyValueStore;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.jgroupsraft.JGroupsTestEngine;
import java.time.Duration;
import java.util.Random;
import org.junit.jupiter.api.Test;

class LargeValuesTest {

    private static final Duration PATIENCE = Duration.ofSeconds(60);

    @Test
    void theLargestValueAndTheLargestCommandReachAllMembers() {
        try (LocalCluster cluster = JGroupsTestEngine.cluster()
                .electionTimeout(Duration.ofSeconds(3))
                .requestTimeout(PATIENCE)
                .startAndAwaitReady()) {
            byte[] bytes = new byte[16 << 20];
            new Random(16).nextBytes(bytes);
            Bytes value = Bytes.copyOf(bytes);
            Bytes key = Bytes.utf8("large");

            // compareAndSet sends the previous value (almost 15 MiB) and the new value (16 MiB) in one command. That
            // command is just below the limit of 31 MiB.
            Bytes previous = Bytes.copyOf(bytes, 1, (15 << 20) - 1024);
            KeyValueStore onFollower = cluster.store((cluster.awaitLeaderOf(0) + 1) % 3);

            onFollower.put(key, previous);
            onFollower.compareAndSet(key, previous, value);

            for (ElastickvNode node : cluster.running()) {
                KeyValueStore store = node.store();
                assertThat(store.get(key).orElseThrow().value().equals(value)).isTrue();
            }
        }
    }
}
