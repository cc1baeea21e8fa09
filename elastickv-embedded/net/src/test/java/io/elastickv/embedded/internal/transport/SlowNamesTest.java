package io.elastickv.embedded.internal.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests that a slow name service blocks neither the thread that registers a peer nor a thread that sends an RPC. */
@Timeout(60)
final class SlowNamesTest {

    private static final Duration AT_ONCE = Duration.ofSeconds(5);

    @Test
    void noCallerWaitsForTheNameService() throws Exception {
        List<PeerAddress> addresses = TestNode.addresses(2);
        PeerAddress named = new PeerAddress("n2.test", addresses.get(1).port());
        CountDownLatch answer = new CountDownLatch(1);
        try (TestNode two = TestNode.started(
                        TestNode.config("n2", addresses.get(1), List.of()).build());
                TestNode one = new TestNode(
                        TestNode.config("n1", addresses.get(0), List.of()).build(), host -> resolve(host, answer))) {
            one.channel.start();
            TestNode.FutureCallback call = new TestNode.FutureCallback();

            assertThat(CompletableFuture.runAsync(() -> one.channel.learnPeer("n2", named)))
                    .succeedsWithin(AT_ONCE);
            assertThat(CompletableFuture.runAsync(
                            () -> one.channel.rpc().call(named, 1, new byte[0], TimeUnit.SECONDS.toNanos(1), call)))
                    .succeedsWithin(AT_ONCE);
            assertThat(call.future)
                    .failsWithin(AT_ONCE)
                    .withThrowableOfType(java.util.concurrent.ExecutionException.class)
                    .withMessageContaining(RpcFailure.NOT_SENT.name());

            answer.countDown();
            await().atMost(Duration.ofSeconds(10)).until(() -> two.channel.isConnected("n1"));
            assertThat(one.channel.addressOf("n2")).isEqualTo(addresses.get(1));
        } finally {
            answer.countDown();
        }
    }

    private static InetAddress resolve(String host, CountDownLatch answer) throws java.net.UnknownHostException {
        if (!host.equals("n2.test")) {
            return InetAddress.getByName(host);
        }
        try {
            answer.await();
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
        return InetAddress.getLoopbackAddress();
    }
}
