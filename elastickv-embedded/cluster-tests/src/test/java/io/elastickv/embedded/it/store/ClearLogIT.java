package io.elastickv.embedded.it.store;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.internal.client.call.ClearLog;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

@Tag("ci")
final class ClearLogIT {
    @Test
    void clearingAMapOrTheStoreIsLoggedButNotClearingACacheOrAnEmptyMap() {
        Logger logger = (Logger) LoggerFactory.getLogger(ClearLog.class);
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.list = new CopyOnWriteArrayList<>();
        log.start();
        logger.setLevel(Level.INFO);
        logger.addAppender(log);
        try (LocalCluster cluster = LocalCluster.builder().nodes(1).shards(2).startAndAwaitReady()) {
            for (String name : List.of("cleared-orders", "spring.cache.cleared-pages")) {
                DistributedMap<String, String> map = cluster.node(0).map(name, Codecs.utf8(), Codecs.utf8());
                map.put("a", "v");
                map.put("b", "v");
                map.clear();
                map.clear();
            }
            cluster.store(0).clear();
        } finally {
            logger.detachAppender(log);
            logger.setLevel(null);
        }
        assertThat(log.list)
                .extracting(ILoggingEvent::getFormattedMessage)
                .anyMatch(line -> line.startsWith("a clear() of the store began at "))
                .filteredOn(line -> line.contains("cleared-"))
                .singleElement()
                .asString()
                .matches("a clear\\(\\) of the map \"cleared-orders\" began at 20.*Z");
    }
}
