package io.elastickv.redis.internal.blocking;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.api.OutcomeUnknownException;
import io.elastickv.api.UnavailableException;
import io.elastickv.redis.internal.resp.Replies;
import io.elastickv.redis.internal.resp.Reply;
import io.netty.channel.embedded.EmbeddedChannel;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests the races of blocking commands. The test decides when each attempt ends and when time passes. */
class BlockedClientsTest {

    private static final Bytes KEY = Bytes.utf8("key");
    private static final Reply ELEMENT = Reply.simple("element");

    private final EmbeddedChannel loop = new EmbeddedChannel();
    /** The requested change notifications, by the version of the key. */
    private final TreeMap<Long, CompletableFuture<Void>> changes = new TreeMap<>();

    private final BlockedClients clients = new BlockedClients(
            loop.eventLoop(), (key, version) -> changes.computeIfAbsent(version, unused -> new CompletableFuture<>()));
    private final Deque<Client> attempting = new ArrayDeque<>();
    private long nextId;

    private final class Client implements BlockingRequest {
        final long id = nextId++;
        CompletableFuture<Reply> attempt = new CompletableFuture<>();

        @Nullable
        Reply reply;

        @Override
        public long clientId() {
            return id;
        }

        @Override
        public List<Bytes> keys() {
            return List.of(KEY);
        }

        @Override
        public String demand() {
            return "list";
        }

        @Override
        public CompletableFuture<Reply> attempt(byte @Nullable [][] arguments, @Nullable Bytes wokenBy) {
            attempting.add(this);
            attempt = new CompletableFuture<>();
            return attempt;
        }

        @Override
        public boolean hungUp() {
            return false;
        }

        @Override
        public void blocked(boolean value) {}

        @Override
        public void reply(Reply value) {
            reply = value;
        }
    }

    BlockedClientsTest() {
        loop.freezeTime();
    }

    private Client submit() {
        Client client = new Client();
        clients.submit(client);
        loop.runPendingTasks();
        return client;
    }

    private Client block(long timeoutMillis) {
        Client client = submit();
        endAttempt(nothing(0, timeoutMillis));
        return client;
    }

    private static Reply nothing(long version, long timeoutMillis) {
        return new Reply.Blocked(List.of(KEY), new long[] {version}, timeoutMillis, Replies.NULL_ARRAY, null);
    }

    private void endAttempt(Reply result) {
        attempting.remove().attempt.complete(result);
        loop.runPendingTasks();
    }

    private void failAttempt(RuntimeException failure) {
        attempting.remove().attempt.completeExceptionally(failure);
        loop.runPendingTasks();
    }

    private void changeKey() {
        changes.pollFirstEntry().getValue().complete(null);
        loop.runPendingTasks();
    }

    private void passSeconds(int seconds) {
        loop.advanceTimeBy(seconds, TimeUnit.SECONDS);
        loop.runPendingTasks();
        loop.runPendingTasks();
    }

    @Test
    void theFirstAttemptStartsBeforeSubmitReturns() {
        Client client = new Client();
        clients.submit(client);

        assertThat(attempting).containsExactly(client);
    }

    @Test
    void unblockingWaitsForTheResultOfTheFirstAttempt() {
        Client waiting = submit();
        Client served = submit();
        CompletableFuture<Boolean> first = clients.unblock(waiting.id, null);
        CompletableFuture<Boolean> second = clients.unblock(served.id, null);
        loop.runPendingTasks();

        endAttempt(nothing(0, 0));
        endAttempt(Replies.OK);

        assertThat(first).isCompletedWithValue(true);
        assertThat(waiting.reply).isEqualTo(Replies.NULL_ARRAY);
        assertThat(second).isCompletedWithValue(false);
        assertThat(served.reply).isEqualTo(Replies.OK);
    }

    @Test
    void oneElementCausesTwoAttemptsAmongAThousandClients() {
        List<Client> all = new ArrayList<>();
        for (int i = 0; i < 1000; i++) {
            all.add(block(0));
        }

        changeKey();
        assertThat(attempting).containsExactly(all.get(0));
        endAttempt(ELEMENT);
        assertThat(attempting).containsExactly(all.get(1));
        endAttempt(nothing(7, 0));
        passSeconds(3600);

        assertThat(attempting).isEmpty();
        assertThat(changes).containsOnlyKeys(7L);
        assertThat(clients.count()).isEqualTo(999);
    }

    @Test
    void aNewClientDoesNotOvertakeClientsThatAreBeingServed() {
        Client first = block(0);
        changeKey();

        Client newcomer = submit();

        assertThat(attempting).containsExactly(first);
        endAttempt(ELEMENT);
        assertThat(attempting).containsExactly(newcomer);
    }

    @Test
    void aTimeoutDuringAnAttemptTakesEffectOnlyIfTheAttemptFindsNothing() {
        Client lucky = block(1000);
        Client unlucky = block(3000);
        changeKey();

        passSeconds(2);
        endAttempt(ELEMENT);
        passSeconds(2);
        assertThat(unlucky.reply).isNull();
        endAttempt(nothing(7, 3000));

        assertThat(lucky.reply).isEqualTo(ELEMENT);
        assertThat(unlucky.reply).isEqualTo(Replies.NULL_ARRAY);
        assertThat(changes.get(7L)).isCancelled();
        assertThat(clients.countWithTimeout()).isZero();
    }

    @Test
    void anOutageDoesNotEndAWaitButAnUnknownOutcomeDoes() {
        Client client = block(0);
        changeKey();

        failAttempt(new UnavailableException("no leader"));
        assertThat(attempting).isEmpty();
        passSeconds(1);
        assertThat(attempting).containsExactly(client);
        failAttempt(new OutcomeUnknownException("no answer"));

        assertThat(client.reply).asString().contains("outcome unknown");
    }

    @Test
    void closingWaitsForTheAttemptInFlight() {
        Client first = block(0);
        Client second = block(0);
        changeKey();

        CompletableFuture<Void> closed = clients.close(Duration.ofSeconds(2));
        loop.runPendingTasks();
        assertThat(closed).isNotDone();
        endAttempt(ELEMENT);

        assertThat(closed).isCompleted();
        assertThat(first.reply).isEqualTo(ELEMENT);
        assertThat(second.reply).isEqualTo(BlockedClients.ABANDONED);
        assertThat(attempting).isEmpty();
    }
}
