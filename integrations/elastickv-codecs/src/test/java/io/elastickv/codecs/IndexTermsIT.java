package io.elastickv.codecs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import io.elastickv.api.Bytes;
import io.elastickv.api.Codec;
import io.elastickv.api.CodecException;
import io.elastickv.api.Codecs;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.MapIndex;
import io.elastickv.embedded.LocalCluster;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class IndexTermsIT {

    record Name(String firstName) {}

    private static MapIndex<String, String, Name> declare(ElastickvNode node, ObjectMapper mapper) {
        return node.map("people", Codecs.utf8(), Codecs.utf8())
                .index("name", JsonCodecs.of(mapper, Name.class), Name::new);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void anOutageOfTheCodecHidesNoEntry(int earlierEntries) {
        AtomicBoolean down = new AtomicBoolean();
        Codec<String> terms = new Codec<>() {
            @Override
            public Bytes encode(String term) {
                if (down.get()) {
                    throw new IllegalStateException("the schema registry is down");
                }
                return Bytes.utf8(term);
            }

            @Override
            public String decode(Bytes bytes) {
                return bytes.toUtf8();
            }
        };
        try (LocalCluster cluster = LocalCluster.builder().nodes(1).shards(1).startAndAwaitReady()) {
            var people = cluster.node(0).map("people", Codecs.utf8(), Codecs.utf8());
            var index = people.index("name", terms, MapIndex.Extractor.versioned("1", String::trim));
            if (earlierEntries > 0) {
                people.put("earlier", "Ann");
            }
            assertThat(index.count()).isEqualTo(earlierEntries);

            down.set(true);
            people.put("later", "Bob");
            assertThatThrownBy(index::count).isInstanceOf(CodecException.class).hasMessageContaining("later");
            down.set(false);

            await().ignoreException(CodecException.class)
                    .until(() -> index.equalTo("Bob").count() == 1);
        }
    }

    @Test
    void anOddTermDoesNotFailAQueryBeforeAnyOtherEntryHasATerm() {
        Codec<String> terms = new Codec<>() {
            @Override
            public Bytes encode(String term) {
                if (term.contains("?")) {
                    throw new IllegalStateException("the term has a question mark");
                }
                return Bytes.utf8(term);
            }

            @Override
            public String decode(Bytes bytes) {
                return bytes.toUtf8();
            }
        };
        try (LocalCluster cluster = LocalCluster.builder().nodes(1).shards(1).startAndAwaitReady()) {
            var people = cluster.node(0).map("people", Codecs.utf8(), Codecs.utf8());
            people.put("odd", "Who?");
            var index = people.index("name", terms, String::trim);
            assertThatThrownBy(index::count).isInstanceOf(CodecException.class);
            assertThat(index.equalTo("Ann").count()).isZero();

            var scanning = cluster.startClient("client")
                    .map("people", Codecs.utf8(), Codecs.utf8())
                    .index("unknown to the replicas", terms, String::trim);
            assertThat(scanning.equalTo("Ann").count()).isZero();
        }
    }

    static final class Users {
        volatile boolean ignoresCase;
        volatile int calls;

        String termOf(String name) {
            calls++;
            return ignoresCase ? name.toLowerCase(Locale.ROOT) : name;
        }
    }

    @Test
    void aSettingThatIsInjectedAfterTheDeclarationAppliesToTheExistingEntries() {
        try (LocalCluster cluster = LocalCluster.builder().nodes(1).shards(2).startAndAwaitReady()) {
            var people = cluster.node(0).map("people", Codecs.utf8(), Codecs.utf8());
            IntStream.range(0, 20).forEach(i -> people.put("k" + i, "Ann"));
            Users bean = new Users();
            var index = people.index("name", Codecs.utf8(), bean::termOf);
            assertThat(index.equalTo("Ann").count()).isEqualTo(20);

            bean.ignoresCase = true;
            assertThat(index.equalTo("ann").count()).isEqualTo(20);
            assertThat(index.equalTo("Ann").count()).isZero();

            int callsAfterBuild = bean.calls;
            assertThat(index.count()).isEqualTo(20);
            assertThat(bean.calls)
                    .as("the function's own counter causes no further build")
                    .isEqualTo(callsAfterBuild);
        }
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
