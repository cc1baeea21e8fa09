package io.elastickv.embedded.it.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.elastickv.api.Bytes;
import io.elastickv.embedded.LocalCluster;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

class QuietStartIT {

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void anOrdinaryStartIsOneLineForEachNode(int nodes) {
        List<Logger> loggers = Stream.of("io.elastickv", "org.jgroups")
                .map(name -> (Logger) LoggerFactory.getLogger(name))
                .toList();
        Map<Logger, Level> before = new HashMap<>();
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        for (Logger logger : loggers) {
            before.put(logger, logger.getLevel());
            logger.addAppender(log);
            logger.setLevel(Level.INFO);
        }
        try (LocalCluster cluster = LocalCluster.builder().nodes(nodes).startAndAwaitReady()) {
            cluster.store(0).put(Bytes.utf8("key"), Bytes.utf8("value"));
            // A node writes its line after it has begun to serve.
            List<String> lines =
                    await().atMost(Duration.ofSeconds(30)).until(() -> infoLines(log), found -> found.size() >= nodes);
            assertThat(lines).hasSize(nodes).allMatch(line -> line.matches("node n\\d serves at .*"));
        } finally {
            before.forEach(Logger::setLevel);
            loggers.forEach(logger -> logger.detachAppender(log));
        }
    }

    private static List<String> infoLines(ListAppender<ILoggingEvent> log) {
        synchronized (log) {
            // On a busy machine, a node may start late, and the other nodes correctly log that.
            return log.list.stream()
                    .filter(event -> event.getLevel() == Level.INFO)
                    .map(ILoggingEvent::getFormattedMessage)
                    .filter(line -> !line.matches(".*(in no cluster yet|not reachable|reachable again).*"))
                    .toList();
        }
    }
}
