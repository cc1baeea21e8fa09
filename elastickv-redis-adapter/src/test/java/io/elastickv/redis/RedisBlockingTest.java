package io.elastickv.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests blocking commands through the connections of one node. */
@Timeout(300)
@ExtendWith(SharedNode.class)
class RedisBlockingTest {

    private final List<RawClient> clients = new ArrayList<>();
    private RawClient producer;

    @BeforeEach
    void connectProducer() throws IOException {
        producer = SharedNode.connectAndFlush();
        awaitBlocked(producer, 0);
    }

    @AfterEach
    void closeClients() throws IOException {
        for (RawClient client : clients) {
            client.close();
        }
        producer.close();
    }

    static void awaitBlocked(RawClient observer, int count) {
        await().atMost(Duration.ofSeconds(60))
                .pollInterval(Duration.ofMillis(2))
                .until(() -> observer.inline("INFO clients").contains("\nblocked_clients:" + count + "\r"));
    }

    private RawClient connect() throws IOException {
        RawClient client = SharedNode.connect();
        clients.add(client);
        return client;
    }

    /** Sends commands on a new connection, and waits until all connections of this test are blocked. */
    private RawClient block(String lines) throws IOException {
        RawClient client = connect();
        client.send(lines + "\r\n");
        awaitBlocked(producer, clients.size());
        return client;
    }

    @Test
    void clientsAreServedInOrderOfArrival() throws IOException {
        for (int i = 0; i < 5; i++) {
            block(i % 2 == 0 ? "BLPOP jobs 0" : "BLPOP other jobs 0");
        }

        producer.inline("RPUSH jobs 0 1 2 3");

        for (int i = 0; i < 4; i++) {
            assertThat(clients.get(i).reply()).isEqualTo(RawClient.array("jobs", "" + i));
        }
        awaitBlocked(producer, 1);
    }

    @Test
    void eachBlockingCommandIsWokenByItsKey() throws IOException {
        RawClient pop = block("BRPOP a b c d 0");
        RawClient move = block("BLMOVE source c LEFT RIGHT 0");
        RawClient many = block("BLMPOP 0 2 e f RIGHT COUNT 2");
        RawClient lowest = block("BZPOPMIN y z 1000.5");
        RawClient highest = block("BZMPOP 0 2 x z MAX");

        producer.inline("RPUSH source moved");
        producer.inline("RPUSH f 1 2 3");
        producer.inline("ZADD z 1 low 2 middle 3 high");

        assertThat(move.reply()).isEqualTo("$5\r\nmoved\r\n");
        assertThat(pop.reply()).isEqualTo(RawClient.array("c", "moved"));
        assertThat(many.reply()).isEqualTo("*2\r\n$1\r\nf\r\n" + RawClient.array("3", "2"));
        assertThat(lowest.reply()).isEqualTo(RawClient.array("z", "low", "1"));
        assertThat(highest.reply()).isEqualTo("*2\r\n$1\r\nz\r\n*1\r\n" + RawClient.array("high", "3"));
    }

    @Test
    void aBlockedCommandHoldsBackTheLaterCommandsOfItsConnection() throws IOException {
        RawClient client = block("SELECT 3\r\nBLPOP jobs 0\r\nSET after 1\r\nCLIENT SETNAME late");
        producer.inline("SELECT 3");
        assertThat(client.reply()).isEqualTo("+OK\r\n");
        assertThat(producer.inline("EXISTS after")).isEqualTo(":0\r\n");
        assertThat(producer.inline("CLIENT LIST")).contains("flags=b").doesNotContain("name=late");

        producer.inline("RPUSH jobs x");

        assertThat(client.reply()).isEqualTo(RawClient.array("jobs", "x"));
        assertThat(client.reply() + client.reply()).isEqualTo("+OK\r\n+OK\r\n");
        assertThat(producer.inline("CLIENT LIST")).doesNotContain("flags=b");
    }

    @Test
    void aClientThatHasDisconnectedConsumesNothing() throws IOException {
        block("BLPOP jobs 0\r\nBLPOP jobs 0\r\nSET after 1").close();
        awaitBlocked(producer, 0);

        producer.inline("RPUSH jobs x");

        assertThat(producer.inline("BLPOP jobs 0")).isEqualTo(RawClient.array("jobs", "x"));
        assertThat(producer.inline("EXISTS after")).isEqualTo(":0\r\n");
    }

    @Test
    void aClientThatHasEndedItsOutputGetsAvailableElementsButDoesNotWait() throws IOException {
        producer.inline("RPUSH jobs x");
        RawClient client = connect();

        client.send("BLPOP jobs 0\r\nPING\r\nBLPOP jobs 0\r\nPING\r\n");
        client.end();

        assertThat(client.rest()).isEqualTo(RawClient.array("jobs", "x") + "+PONG\r\n");
    }

    @Test
    void aValueOfAnotherTypeServesOnlyTheClientsThatWaitForThatType() throws IOException {
        RawClient list = block("BLPOP key 0");
        RawClient sorted = block("BZPOPMIN key 0");

        producer.inline("ZADD key 1 a 2 b");
        assertThat(sorted.reply()).isEqualTo(RawClient.array("key", "a", "1"));
        producer.inline("RPUSH other x");
        producer.inline("RENAME other key");

        assertThat(list.reply()).isEqualTo(RawClient.array("key", "x"));
    }

    @Test
    void aMoveToAnotherTypeFailsAndLeavesTheElementToTheNextClient() throws IOException {
        producer.inline("SET text x");
        RawClient first = block("BRPOPLPUSH jobs text 0");
        RawClient second = block("BRPOPLPUSH jobs list 0");

        producer.inline("RPUSH jobs x");

        assertThat(first.reply()).startsWith("-WRONGTYPE");
        assertThat(second.reply()).isEqualTo("$1\r\nx\r\n");
    }

    @Test
    void commandsInATransactionDoNotWait() throws IOException {
        producer.inline("MULTI");
        producer.inline("BLPOP jobs 0");
        producer.inline("BRPOPLPUSH jobs other 0");

        assertThat(producer.inline("EXEC")).isEqualTo("*2\r\n*-1\r\n$-1\r\n");
    }

    @Test
    void clientUnblockEndsAWait() throws IOException {
        RawClient client = connect();
        String unblock =
                "CLIENT UNBLOCK " + client.inline("CLIENT ID").substring(1).trim();
        assertThat(producer.inline(unblock)).isEqualTo(":0\r\n");
        client.send("BLPOP jobs 0\r\nBLPOP jobs 0\r\n");

        awaitBlocked(producer, 1);
        assertThat(producer.inline(unblock)).isEqualTo(":1\r\n");
        assertThat(client.reply()).isEqualTo("*-1\r\n");
        awaitBlocked(producer, 1);
        assertThat(producer.inline(unblock + " ERROR")).isEqualTo(":1\r\n");
        assertThat(client.reply()).startsWith("-UNBLOCKED");
    }
}
