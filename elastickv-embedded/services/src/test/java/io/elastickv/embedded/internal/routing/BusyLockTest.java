package io.elastickv.embedded.internal.routing;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Bytes;
import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.command.CoordinationCommand;
import io.elastickv.embedded.internal.command.CoordinationResult;
import io.elastickv.embedded.internal.command.field.Ticket;
import io.elastickv.embedded.internal.command.query.CoordinationAnswer;
import io.elastickv.embedded.internal.command.query.CoordinationQuery;
import io.elastickv.embedded.internal.common.ClusterVersion;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests when the leader proposes the requests for a lock that has a holder and two waiters. Time stands still. */
@Timeout(60)
final class BusyLockTest {
    private static final Bytes KEY = Bytes.utf8("{a}");
    private static final byte[] NAME = "{a}lock".getBytes(StandardCharsets.UTF_8);
    private static final int SLOT = KeySlot.of(KEY);
    private static final long SESSION = 7;

    /** The node's clock stands still in these tests, so a delayed request would never end by itself. */
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private final AtomicLong nanos = new AtomicLong();
    private StoreFixture node;

    @BeforeEach
    void start(@TempDir Path directory) {
        node = new StoreFixture(directory).open();
        node.router.activated(ClusterVersion.THIRD);
        node.store.blocking().put(KEY, Bytes.utf8("opens the client session"));
        node.clock.follow(nanos::get);

        assertThat(acquire(9, true).join()).isPositive();
        release(9);
        assertThat(acquire(1, true).join()).isPositive();
        assertThat(acquire(2, true).join()).isEqualTo(Ticket.WAITING);
        assertThat(acquire(3, true).join()).isEqualTo(Ticket.WAITING);
    }

    @AfterEach
    void stop() {
        node.close();
    }

    private CompletableFuture<Long> acquire(long id, boolean waits) {
        Ticket ticket = new Ticket(id, 1, 1, 3_600_000, "n1");
        return node.store
                .write(new CoordinationCommand.Acquire(SLOT, SESSION, ticket, NAME, waits, new byte[0]))
                .thenApply(result -> ((CoordinationResult.Leased) result).token());
    }

    private void release(long id) {
        node.store.write(new CoordinationCommand.Release(SLOT, SESSION, id)).join();
    }

    /** Returns the end of the log after the leader has received all earlier commands. */
    private long lastIndex() {
        node.store.blocking().get(KEY);
        node.store.blocking().get(KEY);
        return node.router.endpoint(SLOT < 8192 ? 0 : 1).group().status().lastIndex();
    }

    @Test
    void furtherRequestsWaitForTheNextReleaseAndKeepTheirOrder() {
        long before = lastIndex();
        CompletableFuture<Long> fourth = acquire(4, true);
        CompletableFuture<Long> fifth = acquire(5, true);
        assertThat(lastIndex()).isEqualTo(before);

        release(1);

        assertThat(fourth.join()).isEqualTo(Ticket.WAITING);
        assertThat(fifth.join()).isEqualTo(Ticket.WAITING);
        release(2);
        release(3);
        CoordinationAnswer.News news = node.store
                .read(new CoordinationQuery.News(SLOT, SESSION, 0, 0, 0), CoordinationAnswer.News.class)
                .join();
        assertThat(news.tickets())
                .extracting(CoordinationAnswer.TicketState::id)
                .containsExactly(4L);
    }

    @Test
    void aRequestIsProposedSoonWithoutARelease() {
        long before = lastIndex();
        CompletableFuture<Long> fourth = acquire(4, true);
        assertThat(lastIndex()).isEqualTo(before);

        nanos.set(10_000_000);

        assertThat(fourth.join()).isEqualTo(Ticket.WAITING);
    }

    @Test
    void aRequestIsNotDelayedIfNothingHasBeenReleasedRecently() {
        nanos.set(100_000_000);

        assertThat(acquire(4, true)).succeedsWithin(PATIENCE).isEqualTo(Ticket.WAITING);
    }

    @Test
    void aRequestThatDoesNotWaitIsAnsweredAtOnce() {
        assertThat(acquire(4, false)).succeedsWithin(PATIENCE).isEqualTo(Ticket.ABSENT);
    }
}
