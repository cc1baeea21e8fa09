package io.elastickv.embedded.it.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.DisposableCluster;
import io.elastickv.embedded.LocalCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

class QuietStartIT {

    private final ListAppender<ILoggingEvent> log = new ListAppender<>();
    private final Map<Logger, Level> before = new HashMap<>();

    @BeforeEach
    void recordTheLog() {
        log.start();
        for (String name : List.of("io.elastickv", "org.jgroups")) {
            Logger logger = (Logger) LoggerFactory.getLogger(name);
            before.put(logger, logger.getLevel());
            logger.addAppender(log);
            logger.setLevel(Level.INFO);
        }
    }

    @AfterEach
    void restoreTheLog() {
        before.forEach(Logger::setLevel);
        before.keySet().forEach(logger -> logger.detachAppender(log));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void anOrdinaryStartIsOneLineForEachNode(int nodes) {
        try (LocalCluster cluster = LocalCluster.builder().nodes(nodes).startAndAwaitReady()) {
            cluster.store(0).put(Bytes.utf8("key"), Bytes.utf8("value"));
            // A node writes its line after it has begun to serve.
            List<String> lines =
                    await().atMost(Duration.ofSeconds(30)).until(this::infoLines, found -> found.size() >= nodes);
            assertThat(lines).hasSize(nodes).allMatch(line -> line.matches("node n\\d serves at .*"));
        }
    }

    @Test
    void aStartAJoinAndAStopAreAtMostFiveLinesForEachNode(@TempDir Path root) {
        try (DisposableCluster cluster = new DisposableCluster(root, builder -> {})) {
            List<ElastickvNode> first = cluster.startReady(1);
            assertFewLinesOf("i1");
            List<ElastickvNode> second = cluster.startReady(1);
            assertFewLinesOf("i1", "i2");
            cluster.stop(first);
            assertFewLinesOf("i1", "i2");
            cluster.stop(second);
            assertFewLinesOf("i2");
        }
    }

    /** Checks the lines since the last call. A line that starts with no node's name counts for every node. */
    private void assertFewLinesOf(String... nodes) {
        synchronized (log) {
            for (String node : nodes) {
                assertThat(infoLines())
                        .filteredOn(line -> !line.startsWith("node ") || line.startsWith("node " + node))
                        .hasSizeLessThanOrEqualTo(5);
            }
            log.list.clear();
        }
    }

    private List<String> infoLines() {
        synchronized (log) {
            // On a busy machine, a node may start late or a request may be slow, and the nodes correctly log that.
            return log.list.stream()
                    .filter(event -> event.getLevel() == Level.INFO)
                    .filter(event -> !event.getLoggerName().equals("io.elastickv.slow"))
                    .map(ILoggingEvent::getFormattedMessage)
                    .filter(line -> !line.matches(".*(in no cluster yet|not reachable|reachable again).*"))
                    .toList();
        }
    }
}
