package io.elastickv.redis;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Limits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Tests transactions that fail or are aborted when the client sends {@code EXEC}. */
@Timeout(120)
@ExtendWith(SharedNode.class)
class RedisFailedExecTest {

    /** Sends the commands together, and returns their replies on one line. */
    private static String pipeline(RawClient client, String... commands) throws IOException {
        client.send(String.join("\r\n", commands) + "\r\n");
        StringBuilder replies = new StringBuilder();
        for (int i = 0; i < commands.length; i++) {
            replies.append(client.reply());
        }
        return replies.toString()
                .replace("+QUEUED\r\n", "")
                .replace("\r\n", " ")
                .trim();
    }

    @Test
    void selectTakesEffectOnlyIfItsTransactionDoes() throws IOException {
        try (RawClient client = SharedNode.connectAndFlush()) {
            assertThat(pipeline(client, "WATCH k", "SET k zero", "MULTI", "SELECT 1", "SET k one", "EXEC", "GET k"))
                    .isEqualTo("+OK +OK +OK *-1 $4 zero");
            assertThat(pipeline(client, "MULTI", "SELECT 1", "SET k one", "EXEC", "GET k"))
                    .isEqualTo("+OK *2 +OK +OK $3 one");
        }
    }

    @Test
    void aTransactionThatIsRefusedOnArrivalKeepsTheDatabase() throws IOException {
        try (RawClient client = SharedNode.connectAndFlush()) {
            pipeline(client, "SET k zero", "MULTI", "SELECT 1");
            // A key of this length is valid only in database 0.
            assertThat(client.command("GET", "k".repeat(Limits.MAX_KEY_BYTES))).isEqualTo("+QUEUED\r\n");
            assertThat(pipeline(client, "EXEC", "GET k"))
                    .startsWith("-ERR invalid key")
                    .endsWith("$4 zero");
        }
    }

    @Test
    void reloadedChannelRulesApplyToQueuedCommands(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("users.acl"), "user app on >pw ~* &* +@all\n");
        try (RedisAdapter adapter = RedisAdapter.builder(SharedNode.node())
                        .bind("127.0.0.1", 0)
                        .timeout(SharedNode.TIMEOUT)
                        .user("admin", "on >pw ~* +@all")
                        .aclFile(file)
                        .start();
                RawClient app = new RawClient(adapter.address());
                RawClient admin = new RawClient(adapter.address())) {
            assertThat(pipeline(app, "AUTH app pw", "MULTI", "PUBLISH news 1")).isEqualTo("+OK +OK");
            Files.writeString(file, "user app on >pw ~* resetchannels +@all\n");
            assertThat(pipeline(admin, "AUTH admin pw", "ACL LOAD")).isEqualTo("+OK +OK");
            assertThat(app.inline("EXEC")).startsWith("-EXECABORT").contains("NOPERM");
        }
    }
}
