package io.elastickv.redis.internal.memory;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.redis.internal.resp.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ReplyMemoryTest {

    private static final int REPLY_BYTES = 100_000;

    private long nowNanos;
    private final ReplyMemory memory = new ReplyMemory(350_000, () -> nowNanos);
    private final List<String> disconnected = new ArrayList<>();

    private ReplyMemory.Account client(String name, Reply... replies) {
        ReplyMemory.Account account = new ReplyMemory.Account(() -> disconnected.add(name));
        for (Reply reply : replies) {
            memory.add(account, reply);
        }
        return account;
    }

    private static Reply large() {
        return Reply.bulk(new byte[REPLY_BYTES]);
    }

    private CompletableFuture<?> room() {
        return memory.whenRoomFor(REPLY_BYTES);
    }

    @Test
    void theClientThatHasGoneLongestWithoutReadingIsDisconnected() {
        Reply read = large();
        ReplyMemory.Account reading = client("reading", read, large());
        client("stalled", large());
        memory.remove(reading, read);
        client("new", large());
        assertThat(disconnected).isEmpty();

        client("newest", large());
        assertThat(disconnected).containsExactly("stalled");
    }

    @Test
    void aSingleClientIsNeverDisconnected() {
        client("only", large(), large(), large(), large());
        assertThat(disconnected).isEmpty();
    }

    @Test
    void aSharedValueCountsOnce() {
        Reply shared = large();
        for (int i = 0; i < 10; i++) {
            client("client " + i, shared, Reply.array(shared, shared));
        }
        assertThat(memory.isScarce()).isFalse();
        assertThat(disconnected).isEmpty();
    }

    @Test
    void aClosedAccountCountsNothing() {
        Reply reply = large();
        ReplyMemory.Account account = client("closed", reply, large());
        memory.adjust(account, 100_000);
        assertThat(memory.isScarce()).isTrue();

        memory.close(account);
        memory.remove(account, reply);
        memory.adjust(account, 300_000);
        client("other", large());
        assertThat(memory.isScarce()).isFalse();
        client("another", large());
        assertThat(memory.isScarce()).isTrue();
    }

    @Test
    void aLargeReadWaitsForAClientOnlyUntilTheClientCountsAsStalled() {
        Reply read = large();
        ReplyMemory.Account account = client("client", read, read, large(), large());
        // Move the clock back, so that the wait cannot time out during the test.
        nowNanos -= TimeUnit.HOURS.toNanos(1);
        CompletableFuture<?> waiting = room();
        memory.remove(account, read);
        assertThat(waiting).isNotDone();
        memory.remove(account, read);
        assertThat(waiting).isDone();

        memory.add(account, large());
        nowNanos += TimeUnit.SECONDS.toNanos(1);
        assertThat(room()).isDone();
    }
}
