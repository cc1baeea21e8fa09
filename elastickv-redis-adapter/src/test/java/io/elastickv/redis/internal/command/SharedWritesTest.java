package io.elastickv.redis.internal.command;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.api.OutcomeUnknownException;
import io.elastickv.redis.internal.command.leader.LeaderRequest;
import io.elastickv.redis.internal.resp.Reply;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class SharedWritesTest {

    /** A request that was sent. Each command consists only of a name. */
    private record Sent(List<String> names, CompletableFuture<Reply> result) {
        void echoNames() {
            result.complete(Reply.array(names.stream().<Reply>map(Reply::simple).toList()));
        }
    }

    private final List<Sent> sent = new ArrayList<>();
    private final List<Runnable> timerTasks = new ArrayList<>();

    /** Collects the tasks, so that the test decides when a timer fires. */
    private final ScheduledThreadPoolExecutor timers = new ScheduledThreadPoolExecutor(1) {
        @Override
        public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
            timerTasks.add(task);
            return super.schedule(() -> {}, 1, TimeUnit.DAYS);
        }
    };

    private final SharedWrites writes = new SharedWrites(this::send, timers, Duration.ofSeconds(5));

    @AfterEach
    void stopTimers() {
        timers.shutdownNow();
    }

    private CompletableFuture<Reply> send(Bytes key, List<LeaderRequest.Step> steps) {
        List<String> names = steps.stream()
                .map(step -> new String(step.arguments()[0], ISO_8859_1))
                .toList();
        sent.add(new Sent(names, new CompletableFuture<>()));
        return sent.get(sent.size() - 1).result;
    }

    private CompletableFuture<Reply> write(String key, boolean addsData, String name) {
        return writes.run(
                Bytes.utf8(key), addsData, new LeaderRequest.Step(new byte[][] {name.getBytes(ISO_8859_1)}, 0, false));
    }

    private List<CompletableFuture<Reply>> writeAll(String... names) {
        return Stream.of(names).map(name -> write("key", true, name)).toList();
    }

    private List<String> requests() {
        return sent.stream().map(request -> String.join("", request.names)).toList();
    }

    @Test
    void writesThatArriveDuringARequestShareTheNextRequest() {
        List<CompletableFuture<Reply>> replies = writeAll("a", "b", "c");
        assertThat(requests()).containsExactly("a");

        sent.get(0).echoNames();
        sent.get(1).echoNames();
        timerTasks.forEach(Runnable::run);
        writeAll("d");

        assertThat(requests()).containsExactly("a", "bc", "d");
        assertThat(replies.stream().map(reply -> reply.getNow(null)))
                .containsExactly(Reply.simple("a"), Reply.simple("b"), Reply.simple("c"));
    }

    @Test
    void otherKeysAndRemovalsDoNotWait() {
        assertThat(List.of(write("key", true, "a"), write("other", true, "b"), write("key", false, "c")))
                .noneMatch(CompletableFuture::isDone);

        assertThat(requests()).containsExactly("a", "b", "c");
    }

    @Test
    void aStuckRequestDelaysLaterWritesOnlyUntilTheTimerFires() {
        writeAll("a", "b", "c");
        timerTasks.get(0).run();
        writeAll("d");
        sent.get(0).echoNames();
        assertThat(requests()).containsExactly("a", "bc");

        sent.get(1).echoNames();
        assertThat(requests()).containsExactly("a", "bc", "d");
    }

    @Test
    void aFullRequestStartsAtOnce() {
        writeAll("x".repeat(SharedWrites.MAX_COMMANDS + 2).split(""));

        assertThat(requests()).containsExactly("x", "x".repeat(SharedWrites.MAX_COMMANDS));
    }

    @Test
    void theWritesOfARefusedRequestRunAgainSeparately() {
        List<CompletableFuture<Reply>> replies = writeAll("a", "b", "c");
        sent.get(0).echoNames();
        InvalidRequestException damaged = new InvalidRequestException(InvalidRequestException.Reason.DAMAGED, "page");

        sent.get(1).result.completeExceptionally(damaged);
        sent.get(2).result.completeExceptionally(damaged);
        sent.get(3).echoNames();

        assertThat(requests()).containsExactly("a", "bc", "b", "c");
        assertThat(replies.get(1)).isCompletedExceptionally();
        assertThat(replies.get(2)).isCompletedWithValue(Reply.simple("c"));
    }

    @Test
    void writesWithAnUnknownOutcomeAreNotSentAgain() {
        List<CompletableFuture<Reply>> replies = writeAll("a", "b", "c");
        sent.get(0).echoNames();

        sent.get(1).result.completeExceptionally(new OutcomeUnknownException("no answer"));

        assertThat(requests()).containsExactly("a", "bc");
        assertThat(replies.subList(1, 3)).allMatch(CompletableFuture::isCompletedExceptionally);
    }

    @Test
    void onlySmallWritesWithShortRepliesAreShared() {
        assertThat(SharedWrites.accepts("sadd", new byte[3][10])).isTrue();
        assertThat(SharedWrites.accepts("sadd", new byte[3][2000])).isFalse();
        assertThat(SharedWrites.accepts("sadd", new byte[100][1])).isFalse();
        assertThat(SharedWrites.accepts("spop", new byte[3][10])).isFalse();
        assertThat(SharedWrites.accepts("eval", new byte[3][10])).isFalse();
    }
}
