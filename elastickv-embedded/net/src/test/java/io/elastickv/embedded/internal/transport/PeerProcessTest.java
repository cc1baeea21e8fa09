package io.elastickv.embedded.internal.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.embedded.Signals;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests how a node detects peer processes that are killed or paused. */
@Timeout(value = 90, threadMode = Timeout.ThreadMode.SEPARATE_THREAD) // A failure may block in a socket write.
@Tag("slow")
@Tag("ci")
class PeerProcessTest {
    private static final int ECHO = 1;
    private List<PeerAddress> addresses;
    private TestNode node;
    private PeerProcess b;
    private PeerProcess c;

    private static ConditionFactory quickly() {
        return await().pollInterval(Duration.ofMillis(5)).atMost(Duration.ofSeconds(20));
    }

    private void start(Duration unreachableAfter) throws Exception {
        addresses = TestNode.addresses(3);
        node = TestNode.started(TestNode.config("a", addresses.get(0), addresses)
                .timeouts(TestNode.unreachableAfter(unreachableAfter))
                .maxOutboxBytesPerPeer(34 << 20)
                .build());
        b = PeerProcess.start("b", addresses.get(1), addresses);
        c = PeerProcess.start("c", addresses.get(2), addresses);
        quickly().until(() -> node.channel.isConnected("b") && node.channel.isConnected("c"));
        quickly().until(() -> node.view().equals(Set.of("a", "b", "c")));
    }

    @AfterEach
    void close() throws Exception {
        node.close();
        b.close();
        c.close();
    }

    /** The operating system refuses connections to a killed process, so the node need not wait for a timeout. */
    @Test
    void aKilledProcessIsNoticedAtOnceAndItsRestartToo() throws Exception {
        start(TestNode.NEVER);
        b.process.destroyForcibly();
        quickly().until(() -> node.reachability.contains("-b"));
        assertThat(node.channel.isConnected("b")).isFalse();
        quickly().until(() -> node.view().equals(Set.of("a", "c")));
        assertThat(node.reachability).doesNotContain("-c");
        b = PeerProcess.start("b", addresses.get(1), addresses);
        quickly().until(() -> node.channel.isConnected("b"));
        quickly().until(() -> node.view().equals(Set.of("a", "b", "c")));
        assertThat(node.call("b", ECHO, new byte[] {3})).isEqualTo(new byte[] {3});
    }

    /** The failure detector never closes the connections here, so a call that waited for the peer would not return. */
    @Test
    void aPausedProcessBlocksNeitherSendersNorOtherPeersNorClosing() throws Exception {
        start(TestNode.NEVER);
        Signals.pause(b.process);
        overfillOutboxOfB();
        assertThat(node.channel.stats().messagesDropped.sum()).isPositive();
        assertThat(node.outboxBytes("b")).isLessThanOrEqualTo(35 << 20);
        for (int i = 0; i < 200; i++) {
            assertThat(node.call("c", ECHO, new byte[] {1})).hasSize(1);
        }
        assertThat(node.channel.isConnected("b")).isTrue();

        assertThat(sendersToB()).isNotEmpty();
        node.close();
        quickly().untilAsserted(() -> assertThat(sendersToB()).isEmpty());
    }

    @Test
    void aPausedProcessIsUnreachableUntilItResumes() throws Exception {
        Duration timeout = Duration.ofSeconds(3);
        start(timeout);
        Signals.pause(b.process);
        CompletableFuture<byte[]> waiting = node.callAsync("b", ECHO, new byte[10], TestNode.NEVER.toNanos());
        overfillOutboxOfB();
        quickly().until(() -> !node.channel.isConnected("b"));
        quickly().until(waiting::isCompletedExceptionally);
        quickly().until(() -> node.view().equals(Set.of("a", "c")));

        // The paused peer b must not disturb calls to the healthy peer c. Keep calling c until the node replaces its
        // connection to b, which happens once b has been silent for three times the timeout. One timeout has already
        // passed, so wait for two more.
        await().during(timeout.multipliedBy(2))
                .atMost(Duration.ofSeconds(30))
                .until(() -> node.call("c", ECHO, new byte[] {1}).length == 1);

        Signals.resume(b.process);
        quickly().until(() -> node.channel.isConnected("b"));
        // The replacement of the connection may still be in progress, and a call over the old connection is lost.
        quickly()
                .ignoreExceptions()
                .untilAsserted(
                        () -> assertThat(node.call("b", ECHO, new byte[] {5})).isEqualTo(new byte[] {5}));
        quickly().until(() -> node.view().equals(Set.of("a", "b", "c")));
        assertThat(node.reachability).doesNotContain("-c");
    }

    /** Sends more than the sockets and the outbox can hold. */
    private void overfillOutboxOfB() {
        byte[] payload = new byte[20_000];
        for (int i = 0; i < 4_000; i++) {
            node.channel.sendGroup("b", 1, EncodedMessage.of(payload));
            node.channel.flush();
        }
    }

    private List<String> sendersToB() {
        return Thread.getAllStackTraces().keySet().stream()
                .map(Thread::getName)
                .filter(name -> name.contains("send-" + b.address))
                .toList();
    }
}
