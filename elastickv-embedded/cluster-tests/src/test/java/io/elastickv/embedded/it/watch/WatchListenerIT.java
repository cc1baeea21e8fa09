package io.elastickv.embedded.it.watch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.elastickv.api.Change;
import io.elastickv.api.DistributedMap;
import io.elastickv.embedded.ServicesFixture;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Tests what happens to a watch whose listener throws an exception. */
final class WatchListenerIT extends ServicesFixture {
    private final Logger logger = (Logger) LoggerFactory.getLogger("io.elastickv.embedded.internal.watch");
    private final List<String> logged = new CopyOnWriteArrayList<>();
    private final List<Long> received = new CopyOnWriteArrayList<>();
    private final AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
            logged.add(event.getFormattedMessage());
        }
    };

    @BeforeEach
    void captureLog() {
        logged.clear();
        received.clear();
        appender.start();
        logger.addAppender(appender);
    }

    @AfterEach
    void releaseLog() {
        logger.detachAppender(appender);
    }

    private void failOnDelete(Change<String, Long> change) {
        received.add(Objects.requireNonNull(change.value()));
    }

    private static void putDeleteAndPut(DistributedMap<String, Long> map) {
        map.put("tea", 1L);
        map.remove("tea");
        map.put("tea", 2L);
    }

    @Test
    void anExceptionEndsTheSubscriptionAndTheLogNamesTheMapAndTheKey() {
        DistributedMap<String, Long> map = numbers(client, "shop:prices");
        try (var ignored = map.watch().listen(this::failOnDelete)) {
            putDeleteAndPut(map);
            await().atMost(PATIENCE).until(() -> !logged.isEmpty());
            assertThat(logged.get(0)).contains("map \"shop:prices\" stopped", "DELETE of key \"tea\"");
            assertThat(received).containsExactly(1L);
        }
    }

    @Test
    void continueOnErrorLogsTheExceptionAndDeliversTheNextEvent() {
        DistributedMap<String, Long> map = numbers(client, "logged");
        try (var ignored = map.watch("tea").continueOnError().listen(this::failOnDelete)) {
            putDeleteAndPut(map);
            await().atMost(PATIENCE).until(() -> received.equals(List.of(1L, 2L)));
            assertThat(logged).singleElement().asString().contains("of map \"logged\"", "DELETE of key \"tea\"");
        }
    }

    @Test
    void theHandlerReceivesTheFailedEventWhateverOptionsFollow() {
        DistributedMap<String, Long> map = numbers(node, "handled");
        List<String> failures = new CopyOnWriteArrayList<>();
        try (var ignored = map.watch()
                .continueOnError((change, e) ->
                        failures.add(change.kind() + " " + e.getClass().getSimpleName()))
                .skipUnreadable(e -> {})
                .from(map.watch().now())
                .listen(this::failOnDelete)) {
            putDeleteAndPut(map);
            await().atMost(PATIENCE).until(() -> received.equals(List.of(1L, 2L)));
            assertThat(failures).containsExactly("DELETE NullPointerException");
        }
    }

    @Test
    void anExceptionOfTheHandlerEndsTheSubscription() {
        DistributedMap<String, Long> map = numbers(node, "rethrown");
        RuntimeException fatal = new IllegalStateException("fatal");
        CompletableFuture<Throwable> end = new CompletableFuture<>();
        try (var ignored = map.watch()
                .continueOnError((change, e) -> {
                    throw fatal;
                })
                .listen(this::failOnDelete, end::complete)) {
            putDeleteAndPut(map);
            assertThat(end).succeedsWithin(PATIENCE).isSameAs(fatal);
            assertThat(received).containsExactly(1L);
        }
    }
}
