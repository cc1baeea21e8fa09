package io.elastickv.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.NodeInfo;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.MeetingPlace;
import io.elastickv.embedded.StorageEngine;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.support.GenericApplicationContext;

/** Tests when the starter prepares a disposable node for its stop. */
@Timeout(180)
class StopIT {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final Bytes KEY = Bytes.utf8("key");

    private final List<String> calls = new CopyOnWriteArrayList<>();

    @TempDir
    Path directory;

    private ApplicationContextRunner application() {
        return new ApplicationContextRunner()
                .withConfiguration(Applications.autoConfigurations())
                .withPropertyValues(
                        "elastickv.storage=heap",
                        "elastickv.shards=1",
                        "elastickv.host=127.0.0.1",
                        "elastickv.port=0",
                        "elastickv.disposable=true",
                        "elastickv.meeting-place=" + directory);
    }

    private ElastickvNode startNode() {
        ElastickvNode node = Elastickv.builder()
                .disposable()
                .meetingPlace(MeetingPlace.directory(directory))
                .storage(StorageEngine.HEAP)
                .shards(1)
                .address("127.0.0.1", 0)
                .closeOnShutdown(false)
                .start();
        node.awaitReady(PATIENCE);
        return node;
    }

    @Test
    @Tag("ci")
    void theNodeHandsOverAndKeepsServingWhileTheWebServerWaits() {
        try (ElastickvNode stays = startNode()) {
            WebServer server = new WebServer();
            application().withBean(WebServer.class, () -> server).run(context -> {
                ElastickvNode stops = context.getBean(ElastickvNode.class);
                await().atMost(PATIENCE).until(() -> members(stays).contains(stops.name()));
                server.lastRequest = () -> {
                    await().atMost(PATIENCE).until(() -> members(stays).equals(List.of(stays.name())));
                    stops.store().withTimeout(PATIENCE).put(KEY, KEY);
                };
            });

            assertThat(server.finished).isCompleted();
            assertThat(stays.store().get(KEY)).isPresent();
        }
    }

    @Test
    void onlyTheCloseOfItsOwnContextPreparesTheNode() {
        try (ElastickvNode node = startNode()) {
            application().withBean(ElastickvNode.class, () -> observed(node)).run(context -> {
                GenericApplicationContext child = new GenericApplicationContext(context.getSourceApplicationContext());
                child.refresh();
                child.close();
                context.stop();
                context.start();

                assertThat(calls).doesNotContain("prepareToStop");
            });
            assertThat(calls).containsSubsequence("prepareToStop", "close");
        }
    }

    @Test
    void aNodeThatOutlivesTheContextIsNotPrepared() {
        try (ElastickvNode node = startNode()) {
            application()
                    .withBean(ElastickvNode.class, () -> observed(node), bean -> bean.setDestroyMethodName(""))
                    .run(context -> assertThat(context).hasNotFailed());

            assertThat(calls).isNotEmpty().doesNotContain("prepareToStop", "close");
        }
    }

    private ElastickvNode observed(ElastickvNode node) {
        return (ElastickvNode) Proxy.newProxyInstance(
                ElastickvNode.class.getClassLoader(),
                new Class<?>[] {ElastickvNode.class},
                (proxy, method, arguments) -> {
                    calls.add(method.getName());
                    return method.invoke(node, arguments);
                });
    }

    private static List<String> members(ElastickvNode node) {
        return node.cluster().nodes().stream()
                .filter(NodeInfo::member)
                .map(NodeInfo::name)
                .toList();
    }

    /** Stands for a graceful shutdown, and stops in the first phase. */
    private static final class WebServer implements SmartLifecycle {
        final CompletableFuture<Boolean> finished = new CompletableFuture<>();
        Runnable lastRequest = () -> {};

        @Override
        public void start() {}

        @Override
        public void stop() {
            lastRequest.run();
            finished.complete(true);
        }

        @Override
        public boolean isRunning() {
            return !finished.isDone();
        }
    }
}
