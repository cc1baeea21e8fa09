package io.elastickv.embedded.internal.transport;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests two processes with the same node name. The process that used the name first must keep the name for as long as
 * that process is alive.
 */
@Timeout(60)
final class DuplicateNameIT {

    private static final int WHO = 1;

    private final List<TestNode> nodes = new ArrayList<>();

    @AfterEach
    void closeAll() {
        nodes.forEach(TestNode::close);
    }

    /** Starts a node that replies to every request with {@code answer}. */
    private TestNode start(ChannelConfig.Builder config, String answer) throws TransportException {
        TestNode node = new TestNode(config.build());
        nodes.add(node);
        node.channel.rpc().register(WHO, (from, payload, responder) -> responder.reply(answer.getBytes(UTF_8)));
        node.channel.start();
        return node;
    }

    private static String ask(TestNode node, String peer) throws Exception {
        return new String(node.call(peer, WHO, new byte[0]), UTF_8);
    }

    private static String ask(TestNode node, PeerAddress address) throws Exception {
        TestNode.FutureCallback answer = new TestNode.FutureCallback();
        node.channel.rpc().call(address, WHO, new byte[0], TimeUnit.SECONDS.toNanos(10), answer);
        return new String(answer.future.get(15, TimeUnit.SECONDS), UTF_8);
    }

    private static void awaitConnected(TestNode one, TestNode other) {
        await().atMost(Duration.ofSeconds(10))
                .until(() -> one.channel.isConnected(other.name) && other.channel.isConnected(one.name));
    }

    @Test
    void aProcessWithTheNameOfALiveNodeDoesNotReplaceThatNode() throws Exception {
        List<PeerAddress> addresses = TestNode.addresses(3);
        List<PeerAddress> seeds = addresses.subList(0, 2);
        TestNode one = start(TestNode.config("n1", addresses.get(0), seeds), "first");
        TestNode two = start(TestNode.config("n2", addresses.get(1), seeds), "second");
        awaitConnected(one, two);

        TestNode duplicate = start(TestNode.config("n2", addresses.get(2), seeds), "duplicate");

        // The requests of the second process with the same name are still answered, so that this process can learn
        // about the name conflict.
        for (int i = 0; i < 50; i++) {
            assertThat(ask(duplicate, addresses.get(0))).isEqualTo("first");
            assertThat(ask(duplicate, addresses.get(1))).isEqualTo("second");
            duplicate.channel.sendGroup("n1", 7, EncodedMessage.of("forged".getBytes(UTF_8)));
            duplicate.channel.flush();
            assertThat(ask(one, "n2")).isEqualTo("second");
            assertThat(ask(two, "n2")).as("to itself").isEqualTo("second");
        }
        duplicate.close();
        two.channel.sendGroup("n1", 7, EncodedMessage.of("real".getBytes(UTF_8)));
        two.channel.flush();
        await().untilAsserted(() -> assertThat(one.groupMessages).containsExactly("n2/7/real"));
        assertThat(ask(one, "n2")).isEqualTo("second");
        assertThat(one.reachability).containsExactly("+n2");
        assertThat(two.reachability).containsExactly("+n1");
    }

    @Test
    void aMovedNodeGetsItsNameOnceThePreviousIncarnationIsGone() throws Exception {
        List<PeerAddress> addresses = TestNode.addresses(3);
        List<PeerAddress> seeds = addresses.subList(0, 2);
        TestNode one = start(TestNode.config("n1", addresses.get(0), seeds), "first");
        TestNode two = start(TestNode.config("n2", addresses.get(1), seeds), "second");
        awaitConnected(one, two);
        TestNode moved = start(TestNode.config("n2", addresses.get(2), seeds), "moved");
        await().until(() -> moved.channel.isConnected("n1"));
        assertThat(ask(moved, "n1")).isEqualTo("first");

        two.close();

        await().atMost(Duration.ofSeconds(10))
                .ignoreExceptions()
                .until(() -> ask(one, "n2").equals("moved"));
        moved.channel.sendGroup("n1", 7, EncodedMessage.of("real".getBytes(UTF_8)));
        moved.channel.flush();
        await().untilAsserted(() -> assertThat(one.groupMessages).containsExactly("n2/7/real"));
    }
}
