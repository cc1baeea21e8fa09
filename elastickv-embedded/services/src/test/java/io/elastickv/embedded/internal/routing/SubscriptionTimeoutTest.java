package io.elastickv.embedded.internal.routing;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.shared.Message;
import io.elastickv.embedded.internal.shared.MessageBus;
import io.elastickv.embedded.internal.topic.NodeMessages;
import io.elastickv.embedded.internal.transport.ReachableNodes;
import io.elastickv.embedded.internal.watch.ChangePolls;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests subscriptions that begin together, while the cluster does not support messages yet. */
final class SubscriptionTimeoutTest {

    private static final Duration PATIENCE = Duration.ofSeconds(10);

    private NodeMessages messages;

    private StoreFixture node;

    @BeforeEach
    void open(@TempDir Path directory) {
        node = new StoreFixture(directory).open();
        Executor threads = ForkJoinPool.commonPool();
        ChangePolls polls = new ChangePolls(node.store, threads, () -> "cluster");
        messages = new NodeMessages(node.store, polls, new ReachableNodes("n1", new NoPeers()), threads, threads);
    }

    @AfterEach
    void close() {
        node.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void eachSubscriptionHasItsOwnTimeout(boolean patientFirst) {
        CompletableFuture<Void> early = subscribe(patientFirst);
        CompletableFuture<Void> late = subscribe(!patientFirst);

        assertThat(patientFirst ? late : early)
                .failsWithin(PATIENCE)
                .withThrowableOfType(ExecutionException.class)
                .withCauseInstanceOf(UnavailableException.class);
        node.router.activated(ClusterVersion.THIRD);
        assertThat(patientFirst ? early : late).succeedsWithin(PATIENCE);
    }

    private CompletableFuture<Void> subscribe(boolean patient) {
        MessageBus.Receiver receiver = new MessageBus.Receiver() {
            @Override
            public void message(Message message) {}

            @Override
            public void gap() {}
        };
        Duration timeout = patient ? Duration.ofMinutes(10) : Duration.ofMillis(200);
        return messages.subscribe(MessageBus.Scope.CHANNEL, Bytes.utf8("news"), null, receiver, timeout)
                .registered();
    }
}
