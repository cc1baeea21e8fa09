package io.elastickv.redis;

import static io.elastickv.redis.SharedNode.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Codecs;
import io.elastickv.api.Topic;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Tests the limits and the permissions of publish and subscribe on one node. */
@Timeout(300)
@ExtendWith(SharedNode.class)
class RedisPubSubIT {

    @Test
    void aSubscriberGetsNoMessageThatWasPublishedBeforeItSubscribed() throws IOException {
        try (RawClient publisher = SharedNode.connect();
                RawClient subscriber = SharedNode.connect()) {
            for (int i = 0; i < 20; i++) {
                publisher.send(RawClient.array("PUBLISH", "churn", "before").repeat(20));
                for (int j = 0; j < 20; j++) {
                    assertThat(publisher.reply()).isEqualTo(":0\r\n");
                }
                assertThat(subscriber.inline("SUBSCRIBE churn")).contains("subscribe");
                assertThat(publisher.inline("PUBLISH churn after")).isEqualTo(":1\r\n");
                assertThat(subscriber.reply()).isEqualTo(RawClient.array("message", "churn", "after"));
                assertThat(subscriber.inline("UNSUBSCRIBE")).contains("unsubscribe");
            }
        }
    }

    @Test
    void anOverlongPatternIsRefused() throws IOException {
        try (RawClient client = SharedNode.connect()) {
            assertThat(client.command("PSUBSCRIBE", "a*", "?".repeat(5000))).startsWith("-ERR pattern too long");
            assertThat(client.command("PUBSUB", "CHANNELS", "?".repeat(5000))).startsWith("-ERR pattern too long");
            assertThat(client.inline("PING")).isEqualTo("+PONG\r\n");
        }
    }

    @Test
    void aBlockedClientStillReceivesPushes() throws IOException {
        try (RawClient other = SharedNode.connectAndFlush();
                RawClient subscriber = SharedNode.connect()) {
            subscriber.inline("HELLO 3");
            subscriber.inline("SUBSCRIBE wake");
            subscriber.send("BLPOP jobs 0\r\n");
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(other.inline("CLIENT LIST TYPE pubsub"))
                            .contains("flags=Pb", "sub=1 psub=0 ssub=0"));
            other.inline("PUBLISH wake up");
            assertThat(subscriber.reply()).startsWith(">3").endsWith("up\r\n");
            other.inline("RPUSH jobs job");
            assertThat(subscriber.reply()).isEqualTo(RawClient.array("jobs", "job"));
            subscriber.inline("UNSUBSCRIBE");
        }
    }

    @Test
    void aSubscriberThatDoesNotReadIsDisconnectedWithoutDelayingTheOthers() throws IOException {
        Topic<String> topic = SharedNode.node().topic("flood", Codecs.utf8());
        String payload = "x".repeat(500_000);
        try (RawClient other = SharedNode.connect();
                RawClient slow = SharedNode.connect();
                RawClient fast = SharedNode.connect()) {
            slow.inline("SUBSCRIBE flood");
            fast.inline("SUBSCRIBE flood");
            for (int i = 0; other.inline("PUBSUB NUMSUB flood").endsWith(":2\r\n"); i++) {
                assertThat(i).as("messages before the disconnection").isLessThan(400);
                topic.publish(payload);
                assertThat(fast.reply().length()).isGreaterThan(payload.length());
            }
            assertThat(other.inline("PUBLISH flood last")).isEqualTo(":1\r\n");
            assertThat(fast.reply()).endsWith("last\r\n");
            fast.inline("UNSUBSCRIBE");
            assertThat(other.command("PUBLISH", "flood", payload.repeat(3))).startsWith("-ERR the message");
        }
    }

    @Test
    void channelRulesRestrictUsersAndReloadingThemClosesSubscribers(@TempDir Path directory) throws IOException {
        String admin = "user default on nopass ~* &* +@all\n";
        Path file = Files.writeString(directory.resolve("users.acl"), admin + "user app on >pw ~* +@all &news:* &log");
        try (RedisAdapter adapter = RedisAdapter.builder(SharedNode.node())
                        .bind("127.0.0.1", 0)
                        .timeout(TIMEOUT)
                        .aclFile(file)
                        .start();
                RawClient root = new RawClient(adapter.address());
                RawClient news = new RawClient(adapter.address());
                RawClient log = new RawClient(adapter.address())) {
            news.inline("AUTH app pw");
            log.inline("AUTH app pw");
            for (String command :
                    new String[] {"PUBLISH x m", "SPUBLISH x m", "SUBSCRIBE log x", "PSUBSCRIBE news:a*"}) {
                assertThat(news.inline(command))
                        .as(command)
                        .startsWith("-NOPERM")
                        .contains("channels");
            }
            assertThat(root.inline("ACL DRYRUN app PUBLISH x m")).contains("access the 'x' channel");
            assertThat(news.inline("PUBLISH news:1 m")).isEqualTo(":0\r\n");
            assertThat(news.inline("PSUBSCRIBE news:*")).endsWith(":1\r\n");
            assertThat(log.inline("SUBSCRIBE log")).endsWith(":1\r\n");

            Files.writeString(file, admin + "user app on >pw ~* +@all &log");
            assertThat(root.inline("ACL LOAD")).isEqualTo("+OK\r\n");
            assertThat(news.rest()).isEmpty();
            assertThat(log.inline("UNSUBSCRIBE")).endsWith(":0\r\n");
        }
    }
}
