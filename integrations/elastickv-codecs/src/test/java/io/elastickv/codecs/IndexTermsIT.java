package io.elastickv.codecs;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import io.elastickv.api.Codecs;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.MapIndex;
import io.elastickv.embedded.LocalCluster;
import org.junit.jupiter.api.Test;

class IndexTermsIT {

    record Name(String firstName) {}

    private static MapIndex<String, String, Name> declare(ElastickvNode node, ObjectMapper mapper) {
        return node.map("people", Codecs.utf8(), Codecs.utf8())
                .index("name", JsonCodecs.of(mapper, Name.class), Name::new);
    }

    @Test
    void aNodeDoesNotUseTermsThatAnotherMapperHasWritten() {
        try (LocalCluster cluster = LocalCluster.builder().nodes(1).shards(1).startAndAwaitReady()) {
            String name = "x".repeat(10_000); // This value is too large for the samples that nodes compare.
            cluster.node(0).map("people", Codecs.utf8(), Codecs.utf8()).put("k", name);
            assertThat(declare(cluster.node(0), new ObjectMapper()).count()).isOne();
            ObjectMapper other = new ObjectMapper().setPropertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE);
            var index = declare(cluster.startClient("client"), other);
            assertThat(index.equalTo(new Name(name)).count()).isOne();
        }
    }
}
