package io.elastickv.embedded.internal.routing;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.KeySlot;
import io.elastickv.embedded.internal.command.Command;
import io.elastickv.embedded.internal.command.CommandCodec;
import io.elastickv.embedded.internal.command.CommandResult;
import io.elastickv.embedded.internal.command.Envelope;
import io.elastickv.embedded.internal.command.OwnershipCommand;
import io.elastickv.embedded.internal.raft.Replica;
import io.elastickv.embedded.internal.routing.leader.ShardEndpoint;
import io.elastickv.embedded.internal.shard.ShardStateMachine;
import io.elastickv.embedded.internal.shard.SlotRanges;
import io.elastickv.embedded.internal.storage.engine.StorageKind;
import io.elastickv.embedded.internal.storage.engine.StorageOptions;
import java.lang.reflect.Proxy;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class LocalResultsTest {
    private static final Command INCREMENT = new Command.Increment(new byte[] {1}, 1);

    private final ClientFixture fixture = new ClientFixture();
    private final ShardStateMachine follower = ShardStateMachine.create(
            1, 1, SlotRanges.of(0, KeySlot.COUNT - 1), StorageKind.HEAP, StorageOptions.DEFAULTS);

    @BeforeEach
    void addFollower() {
        fixture.route.learn(1, "n1");
        fixture.withSession(openSession());
        Replica replica = (Replica) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {Replica.class},
                (proxy, method, arguments) -> method.getName().equals("loop") ? fixture.manual.loop() : null);
        fixture.manual.run(() -> fixture.client.localAdded(new ShardEndpoint(replica, follower, Runnable::run)));
    }

    @AfterEach
    void close() {
        fixture.close();
        follower.close();
    }

    @Test
    void theFollowerCompletesOnlyTheMatchingWriteAndOnlyOnce() {
        Told<CommandResult> first = write(true);
        Told<CommandResult> second = write(true);
        Envelope ofFirst = fixture.take().envelope();
        ClientFixture.Sent sent = fixture.take();
        assertThat(sent.flags()).matches(LocalResultsTest::asksForRelease);

        apply(new Envelope(openSession(), 0, ofFirst.sequence(), 0, 0, INCREMENT));
        apply(sent.envelope());
        assertThat(first.times()).isZero();
        assertThat(second.result()).isEqualTo(new CommandResult.Incremented(2));

        sent.result(new CommandResult.Incremented(2));
        apply(ofFirst);
        assertThat(second.times()).isOne();
        fixture.assertAllReleased();
    }

    @Test
    void aResultThatNeedsAnotherAttemptIsLeftToTheLeader() {
        Told<CommandResult> told = write(true);
        ClientFixture.Sent sent = fixture.take();
        apply(Envelope.of(new OwnershipCommand.GiveSlots(1, 2, 0, KeySlot.COUNT - 1, 2)));
        assertThat(apply(sent.envelope())).isInstanceOf(CommandResult.WrongShard.class);
        fixture.manual.advance(Duration.ofMillis(100));
        assertThat(told.times()).isZero();
        assertThat(fixture.sent).isEmpty();
    }

    @Test
    void neitherAnOlderClusterNorABusyNodeAsksForARelease() {
        write(false);
        assertThat(asksForRelease(fixture.take().flags())).isFalse();
        for (int inFlight = 2; inFlight <= 9; inFlight++) {
            write(true);
            assertThat(asksForRelease(fixture.take().flags())).isEqualTo(inFlight <= 8);
        }
    }

    private static boolean asksForRelease(int flags) {
        return (flags & RouterProtocol.FLAG_RELEASE) != 0;
    }

    private long openSession() {
        return ((CommandResult.SessionOpened) apply(Envelope.of(new Command.OpenSession("n0")))).sessionId();
    }

    private CommandResult apply(Envelope envelope) {
        CommandResult result = follower.apply(follower.appliedIndex() + 1, CommandCodec.encode(envelope));
        fixture.manual.run();
        return result;
    }

    private Told<CommandResult> write(boolean followersCommit) {
        Told<CommandResult> told = new Told<>();
        long nowNanos = fixture.manual.nanos();
        var write = new ShardOperation.Write(0, INCREMENT, nowNanos, nowNanos + ClientFixture.TIMEOUT.toNanos(), told);
        write.followersCommit = followersCommit;
        assertThat(fixture.admission.take(write, 10)).isTrue();
        fixture.manual.run(() -> fixture.client.take(write));
        return told;
    }
}
