package io.elastickv.embedded.internal.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.embedded.internal.common.Futures;
import io.elastickv.embedded.internal.routing.Scheduler;
import io.elastickv.embedded.internal.transport.Responder;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class RepliesTest implements Scheduler {
    private static final MemberReply RESULT = new MemberReply(MemberReply.Status.OK, Bytes.utf8("x".repeat(97)));

    private final List<Runnable> timers = new ArrayList<>();
    private long nowNanos;
    private boolean full = true;
    private int sent;
    private int dropped;

    private final Responder responder = new Responder() {
        @Override
        public void reply(byte[]... parts) {
            dropped += offer(parts[0]) ? 0 : 1;
        }

        @Override
        public boolean offer(byte[] reply) {
            sent += full ? 0 : 1;
            return !full;
        }
    };

    @Test
    void aHandlerPausesWhileItsResultsWaitForTheNetwork() {
        Replies replies = new Replies(this, () -> false, 32 * 100);
        CallHandlers handlers = new CallHandlers(this, Runnable::run);
        handlers.register(
                "", Codecs.bytes(), Codecs.bytes(), argument -> CompletableFuture.completedFuture(RESULT.body()));
        var calls = Futures.all(Stream.generate(() -> MemberRequest.of(MemberRequest.Kind.CALL, "a", 10))
                .limit(100)
                .map(request -> handlers.run(request, reply -> replies.send(responder, reply, 10))));
        assertThat(calls).isNotDone();
        full = false;
        runTimers();
        assertThat(calls).isCompleted();
        assertThat(sent).isEqualTo(100);
    }

    @Test
    void repliesAreDroppedAtTheMemoryLimitAndAtTheirDeadline() {
        Replies replies = new Replies(this, () -> false, 100);
        assertThat(replies.send(responder, RESULT, 10)).isNotDone();
        assertThat(replies.send(responder, RESULT, 10)).isCompleted();
        nowNanos = 10;
        runTimers();
        assertThat(dropped).isEqualTo(2);
        assertThat(replies.send(responder, RESULT, 20)).isNotDone();
    }

    private void runTimers() {
        while (!timers.isEmpty()) {
            timers.remove(0).run();
        }
    }

    @Override
    public long nanoTime() {
        return nowNanos;
    }

    @Override
    public Runnable after(long nanos, Runnable task) {
        timers.add(task);
        return () -> timers.remove(task);
    }

    @Override
    public RandomGenerator random() {
        throw new UnsupportedOperationException();
    }

    @Override
    public long randomId() {
        throw new UnsupportedOperationException();
    }

    @Override
    public BlockingQueue<Runnable> newCallerQueue() {
        throw new UnsupportedOperationException();
    }

    @Override
    public void close() {}
}
