package io.elastickv.redis.internal.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.Expiry;
import io.elastickv.embedded.internal.collection.SetValue;
import io.elastickv.embedded.internal.collection.Thresholds;
import io.elastickv.redis.SharedNode;
import io.elastickv.redis.internal.command.leader.LeaderRequest;
import io.elastickv.redis.internal.command.syntax.CommandException;
import io.elastickv.redis.internal.resp.Reply;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests how a request treats commands that fail, using commands that exist only in this test. */
@ExtendWith(SharedNode.class)
class ExecutionTest {

    private static final Reply FAILED = Reply.error("ERR halfway");

    private final Bytes key = Bytes.utf8(UUID.randomUUID().toString());
    private final CommandTable table = new CommandTable();
    private Duration timeout = SharedNode.TIMEOUT;

    ExecutionTest() {
        table.add("add", 2).flags("write").runs(this::add);
        table.add("fail", 2).flags("write").runs(in -> {
            add(in);
            throw new CommandException("ERR halfway");
        });
        table.add("crash", 2).runs(in -> {
            add(in);
            throw new IllegalStateException("not an error reply");
        });
        table.add("endless", 1).runs(in -> {
            while (true) {
                in.checkTime();
            }
        });
        table.add("script", 1)
                .runs(in -> Reply.array(
                        in.invoke(words("add s1"), false, false),
                        in.invoke(words("fail s2"), false, false),
                        in.invoke(words("add s3"), false, false)));
    }

    private Reply add(Invocation in) {
        SetValue set = SetValue.findOrCreate(in.keyspace(), key);
        set.add(in.raw(1));
        return Reply.integer(set.size());
    }

    private static byte[][] words(String command) {
        return Arrays.stream(command.split(" "))
                .map(word -> word.getBytes(UTF_8))
                .toArray(byte[][]::new);
    }

    private Reply run(String rules, String commands) {
        List<LeaderRequest.Step> steps = Arrays.stream(commands.split("; "))
                .map(command -> new LeaderRequest.Step(words(command), 0, false))
                .toList();
        LeaderRequest request = new LeaderRequest(steps, false, null, rules, Map.of(), Thresholds.DEFAULT);
        return SharedNode.node().store().transact(List.of(key), transaction -> {
            Execution execution =
                    new Execution(table, request, transaction, List.of(key), InstantSource.system(), timeout);
            Reply reply = execution.execute();
            execution.commit();
            return reply;
        });
    }

    @Test
    void onlyTheChangesOfAFailedCommandAreUndone() {
        assertThat(run("", "add a; fail b; script"))
                .isEqualTo(
                        Reply.array(Reply.integer(1), FAILED, Reply.array(Reply.integer(2), FAILED, Reply.integer(3))));
        assertThat(run("", "add c")).isEqualTo(Reply.array(Reply.integer(4)));
    }

    @Test
    void aCommandDoesNotGetTheErrorOfAnotherCommandFromAnEarlierPass() {
        AtomicBoolean firstPass = new AtomicBoolean(true);
        table.add("changing", 1).runs(in -> {
            Reply added = firstPass.getAndSet(false) ? Reply.integer(0) : in.invoke(words("add a"), false, false);
            return Reply.array(added, in.invoke(words("fail b"), false, false));
        });

        assertThat(run("", "changing")).isEqualTo(Reply.array(Reply.array(Reply.integer(1), FAILED)));
    }

    @Test
    void aRequestWithManyHalfwayFailuresChangesNothing() {
        assertThat(run("", "add a" + "; fail b".repeat(17))).isInstanceOf(Reply.Failure.class);
        assertThat(SharedNode.node().store().get(key)).isEmpty();
    }

    @Test
    void aRequestEndsAtItsTimeoutAndChangesNothing() {
        timeout = Duration.ofMillis(20);
        assertThat(run("", "add a; endless").toString()).contains("ran longer than the timeout of 20 ms");
        assertThat(SharedNode.node().store().get(key)).isEmpty();
    }

    @Test
    void aLargeCommitDoesNotStartLateInTheTimeout() {
        timeout = Duration.ofSeconds(1);
        table.add("many", 1).flags("write").runs(in -> {
            for (int i = 0; i < 30_000; i++) {
                in.keyspace().putString(Bytes.utf8("late" + i), key, Expiry.never());
            }
            await().pollDelay(Duration.ZERO).until(() -> in.timeLeft().toMillis() < 600);
            return Reply.integer(0);
        });

        assertThat(run("", "many").toString()).contains("too many keys to commit within the timeout of 1000 ms");
        assertThat(SharedNode.node().store().get(Bytes.utf8("late0"))).isEmpty();
    }

    @Test
    void anyOtherExceptionEndsTheTransaction() {
        assertThatThrownBy(() -> run("", "add a; crash b")).isInstanceOf(IllegalStateException.class);
        assertThat(SharedNode.node().store().get(key)).isEmpty();
    }

    @Test
    void theRulesInTheRequestRestrictScripts() {
        Reply denied = Reply.error("ERR The user executing the script can't run this command or subcommand");
        assertThat(run("~* -@all", "script")).isEqualTo(Reply.array(Reply.array(denied, denied, denied)));
    }
}
