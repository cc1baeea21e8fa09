package io.elastickv.embedded.internal.routing;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.OverloadedException;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.query.Query;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.routing.RouterProtocol.Status;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Overloads a leader that answers a fixed number of requests in each simulated millisecond, in their order. */
final class SendWindowTest {
    private static final QueryResult NOTHING = new QueryResult.Value(null);
    private static final Query GET = new Query.Get("key".getBytes(UTF_8));
    private static final int ANSWERS_PER_MILLI = 2;
    private static final int TIMEOUT_MILLIS = 3_000;

    private final ClientFixture node = new ClientFixture(1_000_000);
    private int calls;
    private int succeeded;

    @BeforeEach
    void findLeader() {
        node.route.learn(1, "n1");
    }

    @AfterEach
    void close() {
        node.close();
    }

    /** Starts a call whose steps are reads that follow each other. */
    private void call(int steps) {
        step(steps, node.manual.nanos() + calls++); // The simulated clock gives all calls of a burst the same time.
    }

    private void step(int steps, long callStartNanos) {
        ShardOperation.Read read = new ShardOperation.Read(
                0, null, GET, 0, node.manual.nanos(), callStartNanos + TIMEOUT_MILLIS * 1_000_000L, new Told<>() {
                    @Override
                    public synchronized void success(QueryResult result) {
                        if (steps == 1) {
                            succeeded++;
                        } else {
                            step(steps - 1, callStartNanos);
                        }
                    }
                });
        read.callStartNanos = callStartNanos;
        submit(read);
    }

    private void submit(ShardOperation.Read read) {
        assertThat(node.admission.take(read, 0)).isTrue();
        node.manual.loop().execute(() -> node.client.take(read));
    }

    private void serve(int millis, Runnable everyMilli) {
        for (int i = 0; i < millis; i++) {
            everyMilli.run();
            node.manual.advance(Duration.ofMillis(1));
            for (int answers = 0; answers < ANSWERS_PER_MILLI && !node.sent.isEmpty(); answers++) {
                node.take().result(NOTHING);
            }
        }
    }

    @Test
    void aBurstOfTwiceTheCapacityFinishesTheCallsThatItHasStarted() {
        int capacity = TIMEOUT_MILLIS * ANSWERS_PER_MILLI / 3;
        IntStream.range(0, 2 * capacity).forEach(i -> call(3));

        serve(TIMEOUT_MILLIS + 100, () -> {});

        assertThat(succeeded).isGreaterThan(capacity * 3 / 4);
        node.assertAllReleased();
        assertThat(node.admission.paced()).isZero();
    }

    @Test
    void aBurstThatJustFitsSucceedsCompletely() {
        int burst = TIMEOUT_MILLIS * ANSWERS_PER_MILLI * 19 / 20;
        IntStream.range(0, burst).forEach(i -> call(1));

        serve(TIMEOUT_MILLIS, () -> {});

        assertThat(succeeded).isEqualTo(burst);
    }

    @Test
    void callsKeepSucceedingUnderLastingOverload() {
        Runnable threeTimesTheCapacity = () -> IntStream.range(0, 3).forEach(i -> call(ANSWERS_PER_MILLI));
        serve(2 * TIMEOUT_MILLIS, threeTimesTheCapacity);
        succeeded = 0;

        serve(TIMEOUT_MILLIS, threeTimesTheCapacity);

        assertThat(succeeded).isGreaterThan(TIMEOUT_MILLIS * 3 / 4);
    }

    @Test
    void aNewCallIsRefusedIfItsTurnWouldComeTooLate() {
        IntStream.range(0, 10_000).forEach(i -> call(1));
        assertThat(node.client.refusal(read(Duration.ofSeconds(1))))
                .as("the capacity is unknown")
                .isNull();

        serve(600, () -> {});

        assertThat(node.client.refusal(read(Duration.ofSeconds(1)))).hasMessageContaining("start fewer operations");
        assertThat(node.client.refusal(read(Duration.ofSeconds(10)))).isNull();
        ShardOperation blocking = read(Duration.ofSeconds(1));
        blocking.patient = true;
        assertThat(node.client.refusal(blocking)).isNull();
        ShardOperation laterStep = read(Duration.ofSeconds(1));
        laterStep.callStartNanos -= 500_000_000;
        assertThat(node.client.refusal(laterStep)).isNull();
    }

    private ShardOperation read(Duration timeout) {
        long now = node.manual.nanos();
        return new ShardOperation.Read(0, null, GET, 0, now, now + timeout.toNanos(), new Told<>());
    }

    @Test
    void operationsThatWaitAtTheLeaderDoNotKeepOthersOut() {
        IntStream.range(0, 5_000).forEach(i -> call(1));
        node.manual.run();
        assertThat(node.sent).hasSize(SendWindow.NODE_WINDOW);

        node.manual.advance(Duration.ofMillis(300));

        assertThat(node.sent).hasSize(5_000);
        node.read("bystander", 0);
        assertThat(node.sent).hasSize(5_001);
    }

    @Test
    void anOperationThatMustRetryMakesRoomAtOnce() {
        IntStream.range(0, 1_000).forEach(i -> call(1));
        node.manual.run();

        node.take().refuse(Status.OVERLOADED, 1, "n1");

        assertThat(node.sent).hasSize(SendWindow.NODE_WINDOW);
    }

    @Test
    void fastAnswersWidenTheWindow() {
        IntStream.range(0, 5_000).forEach(i -> call(1));
        node.manual.run();

        IntStream.range(0, 100).forEach(i -> node.take().result(NOTHING));

        assertThat(node.sent).hasSize(SendWindow.NODE_WINDOW + 100);
    }

    @Test
    void aWriteThatTimesOutBeforeItsTurnHasNoEffect() {
        node.withSession(1);
        IntStream.range(0, 2_000).forEach(i -> node.write("key"));
        Told<?> write = node.write(new Command.Clear(), Duration.ofMillis(1));

        node.manual.advance(Duration.ofMillis(50));

        assertThat(write.failure()).isInstanceOf(OverloadedException.class).hasMessageContaining("too busy to send");
    }

    @Test
    void aReadDoesNotWaitForUnansweredWrites() {
        node.withSession(1);
        IntStream.range(0, 2_000).forEach(i -> node.write("key"));
        node.sent.clear();

        Told<QueryResult> read = node.read("key", 0);
        node.take().result(NOTHING);

        assertThat(read.succeeded()).isTrue();
    }

    @Test
    void aCallWithAShortTimeoutOvertakesABacklogThatHasTime() {
        IntStream.range(0, 5_000).forEach(i -> call(1));
        node.manual.advance(Duration.ofMillis(1));
        Told<QueryResult> urgent = new Told<>();
        long now = node.manual.nanos();
        submit(new ShardOperation.Read(0, null, GET, 0, now, now + 500_000_000L, urgent));

        serve(500, () -> {});

        assertThat(urgent.succeeded()).isTrue();
    }

    @Test
    void closingFailsTheWaitingOperations() {
        IntStream.range(0, 1_000).forEach(i -> call(1));
        Told<QueryResult> waiting = node.read("last", 0);

        node.manual.run(() -> node.client.close("closed"));

        assertThat(waiting.failure()).hasMessageContaining("closed");
        assertThat(node.admission.paced()).isZero();
        node.assertAllReleased();
    }
}
