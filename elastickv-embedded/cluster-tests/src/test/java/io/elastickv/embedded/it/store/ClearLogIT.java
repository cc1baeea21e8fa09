package io.elastickv.embedded.it.store;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.internal.client.call.ClearLog;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

@Tag("ci")
final class ClearLogIT {
    @Test
    void clearingAMapOrTheStoreIsLoggedButNotClearingACacheOrAnEmptyMap() {
        List<String> lines = linesLoggedBy(node -> {
            for (String name : List.of("cleared-orders", "spring.cache.cleared-pages")) {
                DistributedMap<String, String> map = node.map(name, Codecs.utf8(), Codecs.utf8());
                map.put("a", "v");
                map.put("b", "v");
                map.clear();
                map.clear();
            }
            node.store().clear();
        });

        assertThat(lines)
                .anyMatch(line -> line.startsWith("a clear() of the store began at "))
                .filteredOn(line -> line.contains("cleared-"))
                .singleElement()
                .asString()
                .matches("a clear\\(\\) of the map \"cleared-orders\" began at 20.*Z");
    }

    @Test
    void clearingASetOrAQueueIsLoggedButNotClearingAnEmptySet() {
        List<String> lines = linesLoggedBy(node -> {
            var tags = node.set("emptied-tags", Codecs.utf8());
            tags.add("a");
            tags.clear();
            tags.clear();
            var scores = node.sortedSet("emptied-scores", Codecs.utf8());
            scores.add("a", 1);
            scores.async().clear().join();
            var jobs = node.queue("emptied-jobs", Codecs.utf8());
            jobs.enqueue("a");
            jobs.clear();
        });

        assertThat(lines)
                .filteredOn(line -> line.contains("emptied-"))
                .map(line -> line.replaceAll(" began at 20.*Z", ""))
                .containsExactly(
                        "a clear() of the set \"emptied-tags\"",
                        "a clear() of the sorted set \"emptied-scores\"",
                        "a clear() of the queue \"emptied-jobs\"");
    }

    private static List<String> linesLoggedBy(Consumer<ElastickvNode> application) {
        Logger logger = (Logger) LoggerFactory.getLogger(ClearLog.class);
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.list = new CopyOnWriteArrayList<>();
        log.start();
        logger.setLevel(Level.INFO);
        logger.addAppender(log);
        try (LocalCluster cluster = LocalCluster.builder().nodes(1).shards(2).startAndAwaitReady()) {
            application.accept(cluster.node(0));
        } finally {
            logger.detachAppender(log);
            logger.setLevel(null);
        }
        return log.list.stream().map(ILoggingEvent::getFormattedMessage).toList();
    }
}
