package io.elastickv.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.redis.fake.FakeCluster;
import io.elastickv.redis.internal.acl.AclRules;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class RedisUsersTest {

    private static final String OK = "+OK\r\n";
    private static final String ALL = "on >pw ~* +@all";

    @TempDir
    private Path directory;

    private final FakeCluster cluster = FakeCluster.single();
    private final Warnings warnings = new Warnings();
    private final List<AutoCloseable> opened = new ArrayList<>(List.of(warnings, cluster));

    @AfterEach
    void closeAll() throws Exception {
        for (AutoCloseable each : opened) {
            each.close();
        }
    }

    private <T extends AutoCloseable> T keep(T value) {
        opened.add(0, value);
        return value;
    }

    private RedisAdapter.Builder builder() {
        return RedisAdapter.builder(cluster.node(0)).bind("127.0.0.1", 0);
    }

    private RawClient connect(RedisAdapter adapter) throws IOException {
        return keep(new RawClient(adapter.address()));
    }

    private RawClient as(String user, RedisAdapter adapter) throws IOException {
        RawClient client = connect(adapter);
        assertThat(client.command("AUTH", user, "pw")).isEqualTo(OK);
        return client;
    }

    private Path file(String... lines) throws IOException {
        return Files.write(directory.resolve("users.acl"), List.of(lines));
    }

    @Test
    void definingAUserShutsOutStrangers() throws IOException {
        RawClient client = connect(keep(builder().user("app", ALL).start()));
        assertThat(client.inline("GET a")).startsWith("-NOAUTH");
        for (String wrong : List.of("hunter2 app", "app hunter2", "pw", "default pw")) {
            assertThat(client.inline("AUTH " + wrong)).startsWith("-WRONGPASS");
        }
        assertThat(warnings.only()).contains("no such user").doesNotContain("hunter2");
        assertThat(client.inline("HELLO 3 AUTH app pw")).startsWith("%7");
        assertThat(client.inline("CLIENT INFO")).contains(" user=app ");
        client.inline("RESET");
        assertThat(client.inline("GET a")).startsWith("-NOAUTH");
    }

    @Test
    void anOpenDefaultUserBesideOthersIsWarnedOf() {
        keep(builder().user("app", ALL).user("default", "on nopass ~* +@all").start());
        assertThat(warnings.only()).contains("without a password");
    }

    @Test
    void theLimitsOfAStrangerLoseNoReplyOfAPipeline() throws IOException {
        RawClient client = connect(keep(builder().user("app", ALL).start()));
        client.send("GET a\r\n".repeat(1000) + "AUTH app pw\r\n" + RawClient.array("SET", "a", "v".repeat(20_000)));
        client.end();
        assertThat(client.rest()).isEqualTo("-NOAUTH Authentication required.\r\n".repeat(1000) + OK + OK);
    }

    @Test
    void contradictionsAreRefused() {
        assertThatThrownBy(() -> builder().user("a", ALL).user("a", ALL)).hasMessage("user = a: defined twice");
        assertThatThrownBy(() -> builder().password("x").user("default", ALL).start())
                .hasMessageStartingWith("password and user");
        assertThatThrownBy(() -> builder().user("a", ">pw").start()).hasMessageStartingWith("no user is on");
        assertThatThrownBy(() -> builder().aclFile(directory.resolve("none")).start())
                .isInstanceOf(UncheckedIOException.class);
    }

    @Test
    void onlyTheDefaultUserIsToldItsPassword() throws IOException {
        RawClient client = as(
                "app",
                keep(builder()
                        .password("two words")
                        .user("app", "on >pw +config")
                        .start()));
        assertThat(client.inline("CONFIG GET *")).contains("requirepass").doesNotContain("two words");
        assertThat(client.command("AUTH", "two words")).isEqualTo(OK);
        assertThat(client.inline("CONFIG GET requirepass")).contains("two words");
    }

    @Test
    void clientsAreKilledByUserButUsersAreNotChanged() throws IOException {
        RedisAdapter adapter = keep(builder().user("a", ALL).user("b", ALL).start());
        RawClient a = as("a", adapter);
        RawClient b = as("b", adapter);
        assertThat(a.inline("CLIENT KILL USER b SKIPME no")).isEqualTo(":1\r\n");
        assertThat(b.rest()).isEmpty();
        assertThat(a.inline("ACL SETUSER c on")).startsWith("-ERR users are configuration");
        assertThat(a.inline("ACL LOAD")).contains("not configured to use an ACL file");
        assertThat(a.inline("ACL GENPASS")).matches("\\$64\r\n[0-9a-f]{64}\r\n");
    }

    @Test
    void loadedRulesHoldForConnectedClientsAndTheirTransactions() throws IOException {
        Path file = file("user app " + ALL, "user gone " + ALL, "user default on nopass +ping");
        RedisAdapter adapter = keep(builder().user("admin", ALL).aclFile(file).start());
        RawClient admin = as("admin", adapter);
        RawClient app = as("app", adapter);
        RawClient gone = as("gone", adapter);
        RawClient anybody = connect(adapter);
        assertThat(anybody.inline("PING")).isEqualTo("+PONG\r\n");
        app.inline("MULTI");
        app.inline("SET {t}a 1");
        assertThat(app.inline("SET {t}b 1")).isEqualTo("+QUEUED\r\n");

        file("user app on >new ~{t}a +@all", "user default " + ALL);
        assertThat(admin.inline("ACL LOAD")).isEqualTo(OK);

        assertThat(app.inline("EXEC")).startsWith("-EXECABORT").contains("NOPERM");
        assertThat(app.inline("GET {t}a")).isEqualTo("$-1\r\n");
        assertThat(app.inline("AUTH app pw")).startsWith("-WRONGPASS");
        assertThat(gone.rest()).isEmpty();
        assertThat(anybody.rest()).isEmpty();
    }

    @Test
    void aBadFileChangesNothingAndWhoRemovesItselfMayDoNoMore() throws IOException {
        RawClient client = as("a", keep(builder().aclFile(file("user a " + ALL)).start()));
        file("user a off", "user b hunter2");
        assertThat(client.inline("ACL LOAD")).contains("line 2: rule 1").doesNotContain("hunter2");
        file();
        assertThat(client.inline("ACL LOAD")).contains("no user is on");
        file("user b " + ALL);
        assertThat(client.inline("ACL LOAD")).isEqualTo(OK);
        assertThat(client.inline("GET a")).startsWith("-NOPERM");
    }

    @Test
    void everyCommandCanBeNamedInARule() throws IOException {
        RawClient client = connect(keep(builder().start()));
        String rules = client.inline("COMMAND LIST FILTERBY PATTERN *").replaceAll("([*$]\\d+\r\n)+", "-");
        assertThat(AclRules.parse("u", rules).commandRules()).contains(" -get ", " -acl|load ");
    }
}
