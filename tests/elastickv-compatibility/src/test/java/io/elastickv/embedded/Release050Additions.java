package io.elastickv.embedded;

import static io.elastickv.embedded.ReleasedDataContract.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.DistributedQueue;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.MapIndex;
import io.elastickv.api.OrderedCodecs;
import io.elastickv.embedded.internal.shared.TraceHeaders;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * An indexed map and a traced message, which release 0.5.0 added. {@link #write} uses the API of that release. A node
 * stores no index, so the checks show that the indexes are rebuilt from the entries.
 */
final class Release050Additions {
    private static final Map<String, String> HEADERS =
            Map.of("traceparent", "00-0123456789abcdef0123456789abcdef-0123456789abcdef-01");

    private final DistributedMap<String, String> titles;
    private final MapIndex<String, String, String> byTitle;
    private final MapIndex<String, String, String> byWord;
    private final DistributedQueue<String> traced;

    Release050Additions(ElastickvNode node) {
        titles = node.map("titles", Codecs.utf8(), Codecs.utf8());
        byTitle = titles.index("title", OrderedCodecs.string(), MapIndex.Extractor.versioned("1", String::strip));
        byWord = titles.multiIndex(
                "word", OrderedCodecs.string(), MapIndex.Extractor.versioned("1", title -> List.of(title.split(" "))));
        traced = node.queue("traced", Codecs.utf8());
    }

    void write() {
        titles.putAll(Map.of("a", "green tea", "b", "black tea", "c", "old tea", "d", "stale tea", "e", "milk"));
        titles.put("c", "black coffee");
        assertThat(byWord.equalTo("stale").delete()).isOne();

        Map<String, String> before = TraceHeaders.swap(HEADERS);
        try {
            traced.enqueue("job");
        } finally {
            TraceHeaders.swap(before);
        }
        check();
    }

    void check() {
        assertThat(byTitle.keys(10)).containsExactly("c", "b", "a", "e");
        assertThat(byWord.equalTo("tea").list(10))
                .containsExactly(Map.entry("a", "green tea"), Map.entry("b", "black tea"));
        assertThat(byWord.in(List.of("old", "stale")).count()).isZero();
        assertThat(traced.counts()).isEqualTo(new DistributedQueue.Counts(1, 0, 0, 0));
    }

    void keepUsing() {
        titles.put("e", "milk tea");
        assertThat(byWord.equalTo("black").delete()).isEqualTo(2);
        assertThat(byWord.equalTo("tea").keys(10)).containsExactly("a", "e");

        CompletableFuture<Map<String, Map<String, String>>> delivery = new CompletableFuture<>();
        DistributedQueue.Listener listener =
                traced.listen(1, message -> delivery.complete(Map.of(message.value(), TraceHeaders.current())));
        try {
            assertThat(delivery).succeedsWithin(PATIENCE).isEqualTo(Map.of("job", HEADERS));
        } finally {
            listener.close();
        }
    }
}
