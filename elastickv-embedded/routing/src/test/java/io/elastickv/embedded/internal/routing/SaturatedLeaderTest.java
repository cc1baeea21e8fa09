package io.elastickv.embedded.internal.routing;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.routing.ClientFixture.Sent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A leader serves 100 requests per second in the order of their arrival, so that 400 callers wait for 4 s each. */
class SaturatedLeaderTest {
    private static final int CALLERS = 400;
    private static final Duration STEP = Duration.ofMillis(10);

    private final ClientFixture node = new ClientFixture();
    private final List<Told<CommandResult>> calls = new ArrayList<>();

    @BeforeEach
    void saturate() {
        node.route.learn(1, "n2");
        node.withSession(7);
        serve(30, CALLERS);
    }

    @AfterEach
    void end() {
        node.close();
    }

    @Test
    void theLeaderSpendsItsTimeOnNewRequests() {
        long before = calls.stream().filter(Told::succeeded).count();
        long retries = node.admission.metrics().retries();

        serve(20, CALLERS);

        assertThat(calls.stream().filter(Told::succeeded).count() - before).isEqualTo(2_000);
        assertThat(node.admission.metrics().retries()).isEqualTo(retries);
    }

    @Test
    void aLostRequestIsStillRepeated() {
        node.take();

        serve(28, CALLERS);
        serve(10, 0);

        assertThat(calls).allMatch(Told::succeeded);
    }

    @Test
    void aNewLeaderReceivesTheRequestsAtOnce() {
        node.refuseFor(1);
        node.route.learn(2, "n3");
        node.manual.run();
        node.manual.advance(Duration.ofMillis(120));

        assertThat(node.sent)
                .hasSize(node.admission.operations())
                .isNotEmpty()
                .allMatch(sent -> sent.peer.equals("n3"));
    }

    @Test
    void onlyAFewRequestsSearchForAMissingLeader() {
        node.refuseFor(1);

        assertThat(node.refuseFor(2)).isBetween(10, 50);

        node.takeLater().result(new CommandResult.Incremented(1));
        node.manual.advance(Duration.ofMillis(120));
        assertThat(node.sent).hasSize(node.admission.operations());
    }

    private void serve(int seconds, int callers) {
        for (int step = 0; step < seconds * 100; step++) {
            for (int i = node.admission.operations(); i < callers; i++) {
                calls.add(node.write(
                        new Command.Increment(("k" + calls.size()).getBytes(UTF_8), 1), Duration.ofSeconds(30)));
            }
            node.manual.advance(STEP);
            Sent next = node.sent.isEmpty() ? null : node.take();
            if (next != null && node.manual.nanos() < next.deadlineNanos) {
                next.result(new CommandResult.Incremented(1));
            }
        }
    }
}
