package io.elastickv.embedded.internal.routing;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.KeySlot;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.command.ResultCodec;
import io.elastickv.embedded.internal.command.TransactionCommand;
import io.elastickv.embedded.internal.command.field.Blocker;
import io.elastickv.embedded.internal.command.field.Precondition;
import io.elastickv.embedded.internal.command.field.TransactionId;
import io.elastickv.embedded.internal.command.query.KeyLockQuery;
import io.elastickv.embedded.internal.command.query.QueryResult;
import io.elastickv.embedded.internal.common.RpcMethods;
import io.elastickv.embedded.internal.routing.ClientFixture.Sent;
import io.elastickv.embedded.internal.routing.RouterProtocol.Response;
import io.elastickv.embedded.internal.routing.RouterProtocol.Status;
import io.elastickv.embedded.internal.routing.leader.ShardEndpoint;
import io.elastickv.embedded.internal.routing.leader.WaitTerms;
import io.elastickv.embedded.internal.transport.Responder;
import io.elastickv.embedded.internal.transport.RpcFailure;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the messages that a client and a leader exchange about requests that wait for a lock or give way to other
 * requests.
 */
@Timeout(60)
final class WaitTermsTest {
    private static final byte[] KEY = "key".getBytes(UTF_8);
    private static final int SLOT = KeySlot.of(KEY);
    private static final Command.AtomicBatch BATCH =
            new Command.AtomicBatch(List.of(), List.of(new Command.Delete(KEY, Precondition.ALWAYS, false)));
    private static final Blocker OLDER = new Blocker(id(1), SLOT, false);
    private static final Command COMMIT = new TransactionCommand.Commit(id(2), List.of(), BATCH);

    private static TransactionId id(int age) {
        return new TransactionId(age, 0, SLOT, Long.MAX_VALUE);
    }

    private static ClientFixture client() {
        ClientFixture node = new ClientFixture();
        node.route.learn(1, "n2");
        node.withSession(7);
        return node;
    }

    private static Told<CommandResult> commit(ClientFixture node) {
        Told<CommandResult> told = new Told<>();
        long now = node.manual.nanos();
        start(node, new ShardOperation.Write(SLOT, COMMIT, now, now + ClientFixture.TIMEOUT.toNanos(), told));
        return told;
    }

    private static void start(ClientFixture node, ShardOperation operation) {
        operation.leadersQueue = true;
        node.manual.run(() -> node.client.take(operation));
    }

    private static WaitTerms termsOf(Sent sent) {
        return RouterProtocol.decodeRequest(ByteBuffer.wrap(sent.payload)).terms();
    }

    @Test
    void aWaitingWritePresentsItsTicketAndStopsWaitingBeforeItsDeadline() {
        try (ClientFixture node = client()) {
            Told<CommandResult> told = commit(node);
            Sent attempt = node.take();
            for (int second = 0; second < 4; second++) {
                assertThat(termsOf(attempt).willContinue()).isTrue();
                node.manual.advance(Duration.ofSeconds(1));
                attempt.respond(RouterProtocol.waiting(42));
                attempt = node.takeLater();
                assertThat(termsOf(attempt).ticket()).isEqualTo(42);
            }
            assertThat(termsOf(attempt).waitMillis()).isLessThanOrEqualTo(750);
            attempt.respond(RouterProtocol.waiting(WaitTerms.NO_TICKET));
            node.manual.advance(Duration.ofSeconds(2));
            assertThat(node.sent).isEmpty();
            assertThat(told.failure())
                    .isInstanceOf(UnavailableException.class)
                    .hasMessageContaining("locked by a transaction");
        }
    }

    @Test
    void aConflictEndsACommandThatWasCertainlyNotApplied() {
        try (ClientFixture node = client()) {
            Told<CommandResult> told = commit(node);
            node.take().respond(RouterProtocol.conflict(OLDER));
            assertThat(told.result()).isEqualTo(new CommandResult.Blocked(OLDER));
        }
    }

    @Test
    void aCommandThatMayHaveBeenAppliedGetsItsResultFromTheLog() {
        try (ClientFixture node = client()) {
            Told<CommandResult> told = commit(node);
            Sent first = node.take();
            first.fail(RpcFailure.NO_ANSWER);
            node.takeLater().respond(RouterProtocol.conflict(OLDER));

            Sent last = node.takeLater();
            assertThat(termsOf(last).stated()).isFalse();
            assertThat(last.envelope().sequence()).isEqualTo(first.envelope().sequence());
            CommandResult applied = new CommandResult.BatchDone(true, List.of());
            last.result(applied);
            assertThat(told.result()).isEqualTo(applied);
        }
    }

    @Test
    void aTransactionContinuesWithoutKeyLocksIfTheLeaderCannotBeReached() {
        try (ClientFixture node = client()) {
            Told<QueryResult> told = new Told<>();
            KeyLockQuery query = new KeyLockQuery.Acquire(SLOT, id(2), List.of(), List.of(KEY), true, 0);
            long now = node.manual.nanos();
            start(
                    node,
                    new ShardOperation.Read(SLOT, null, query, 0, now, now + ClientFixture.TIMEOUT.toNanos(), told));
            while (told.times() == 0) {
                node.takeLater().fail(RpcFailure.NOT_SENT);
            }
            assertThat(((QueryResult.Locked) told.result()).granted()).isTrue();
        }
    }

    @Test
    void aClientOfThePreviousReleaseGetsOnlyAnswersThatItKnows(@TempDir Path directory) {
        try (StoreFixture leader = new StoreFixture(directory).open()) {
            leader.store
                    .write(new TransactionCommand.Prepare(id(1), SLOT, BATCH))
                    .join();
            ShardEndpoint endpoint = leader.router.endpoint(SLOT < 8192 ? 0 : 1);

            Response put = forward(leader, new Command.Increment(KEY, 1));
            assertThat(put.status()).isEqualTo(Status.OVERLOADED);
            long lastIndex = endpoint.group().status().lastIndex();

            Response prepare = forward(leader, new TransactionCommand.Prepare(id(2), SLOT, BATCH));
            assertThat(ResultCodec.decode(prepare.body())).isInstanceOf(CommandResult.Blocked.class);
            assertThat(ResultCodec.decode(forward(leader, COMMIT).body())).isInstanceOf(CommandResult.Blocked.class);
            assertThat(CompletableFuture.supplyAsync(
                                    () -> endpoint.group().status().lastIndex(), leader.loop)
                            .join())
                    .as("only the commit needs a result from the log")
                    .isEqualTo(lastIndex + 1);
        }
    }

    private static Response forward(StoreFixture leader, Command command) {
        CompletableFuture<byte[]> answer = new CompletableFuture<>();
        byte[] request = RouterProtocol.request(
                SLOT < 8192 ? 0 : 1, SLOT, 0, WaitTerms.UNSTATED, CommandCodec.encode(Envelope.of(command)));
        leader.handlers.get(RpcMethods.WRITE).handle("n2", ByteBuffer.wrap(request), new Responder() {
            @Override
            public void reply(byte[]... parts) {
                answer.complete(parts[0]);
            }
        });
        return RouterProtocol.decodeResponse(ByteBuffer.wrap(answer.join()));
    }
}
