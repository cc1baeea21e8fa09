package io.elastickv.embedded.internal.routing;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.routing.ClientFixture.Sent;
import io.elastickv.embedded.internal.routing.RouterProtocol.Status;
import io.elastickv.embedded.internal.transport.RpcFailure;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests that a write that is refused repeatedly does not delay other writes from the same node. An example is a write
 * to a throttled hot key.
 */
class RefusedWritesTest {

    private static final CommandResult ONE = new CommandResult.Incremented(1);
    private static final Duration MINUTE = Duration.ofMinutes(1);
    /** More writes than one session may have in flight. */
    private static final int MANY = 20_000;

    private final ClientFixture node = new ClientFixture(100_000);

    @BeforeEach
    void openASession() {
        node.route.learn(1, "n2");
        node.withSession(7);
    }

    @AfterEach
    void end() {
        node.close();
    }

    @Test
    void aRefusedWriteHoldsUpNoOther() {
        Told<CommandResult> refused = node.write(hot(), MINUTE);
        node.take().refuse(Status.OVERLOADED, 1, "n2");
        for (int i = 0; i < MANY; i++) {
            Told<CommandResult> other = node.write("other" + i);
            Sent sent = node.take();
            assertThat(sent.envelope().ackedBelow())
                    .as("nothing is kept for the refused one")
                    .isEqualTo(sent.envelope().sequence());
            sent.result(ONE);
            assertThat(other.result()).isEqualTo(ONE);
        }
        node.takeLater().result(ONE);
        assertThat(refused.result()).isEqualTo(ONE);
        node.assertAllReleased();
    }

    @Test
    void aWriteThatWasRefusedComesBackWithAnotherNumber() {
        Told<CommandResult> told = node.write(hot(), MINUTE);
        Sent first = node.take();
        first.refuse(Status.OVERLOADED, 1, "n2");
        node.write("other");
        node.take().result(ONE);
        Sent second = node.takeLater();
        assertThat(second.envelope().sequence()).isGreaterThan(first.envelope().sequence());
        assertThat(second.envelope().ackedBelow())
                .as("a copy of the first that came late would be too late")
                .isGreaterThan(first.envelope().sequence());
        second.result(ONE);
        assertThat(told.result()).isEqualTo(ONE);
    }

    @Test
    void aWriteThatMayHaveBeenAppliedKeepsItsNumberAndStillHoldsUpNoOther() {
        Told<CommandResult> unknown = node.write(hot(), MINUTE);
        Sent lost = node.take();
        lost.fail(RpcFailure.NO_ANSWER);
        int served = 0;
        long session = 7;
        while (served < 3 * MANY) {
            node.write("other" + served);
            while (!node.sent.isEmpty()) {
                Sent sent = node.take();
                Envelope envelope = sent.envelope();
                if (envelope.command() instanceof Command.OpenSession) {
                    session++;
                    sent.result(new CommandResult.SessionOpened(session, ClientFixture.OPENED_MILLIS));
                } else {
                    assertThat(envelope.sessionId()).isEqualTo(session);
                    sent.result(ONE);
                    served++;
                }
            }
        }
        assertThat(session).as("one more session is enough").isEqualTo(8);
        for (int i = 0; i < 5; i++) {
            Sent again = node.takeLater();
            assertThat(again.envelope().sessionId()).isEqualTo(7);
            assertThat(again.envelope().sequence()).isEqualTo(lost.envelope().sequence());
            again.refuse(Status.OVERLOADED, 1, "n2");
        }
        node.takeLater().result(ONE);
        assertThat(unknown.result()).isEqualTo(ONE);

        Envelope last = node.take().envelope();
        assertThat(last.sessionId()).isEqualTo(7);
        assertThat(last.ackedBelow())
                .as("the shard may forget all results of the session that is not used any more")
                .isEqualTo(last.sequence())
                .isGreaterThan(16_384);
        assertThat(last.command())
                .isInstanceOfSatisfying(
                        Command.DeleteAll.class, none -> assertThat(none.keys()).isEmpty());
    }

    private static Command hot() {
        return new Command.Increment("hot".getBytes(UTF_8), 1);
    }
}
