package io.elastickv.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.elastickv.embedded.FreePorts;
import io.elastickv.redis.fake.FakeCluster;
import io.elastickv.redis.internal.acl.Vocabulary;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Loads the same ACL file into a real Redis server and into the adapter, and compares their behavior. Requires an
 * installed Redis server.
 */
class RedisUsersDifferentialIT {

    private static final Path SERVER = Path.of("/usr/bin/redis-server");
    private static final Set<String> NEWER_THAN_REDIS =
            Set.of("client|setinfo", "client|no-touch", "cluster|myshardid");

    /**
     * These commands are compared with a valid number of keys. If that number is invalid, the command fails on both
     * servers, but only the adapter first checks the permission for the destination key.
     */
    private static final Set<String> STORES_WITH_KEY_COUNT = Set.of("zunionstore", "zinterstore", "zdiffstore");

    private static final String CONVERSATION = """
            GET a; AUTH app bad; AUTH nobody pw; AUTH closed pw; HELLO 3 AUTH app bad; AUTH app pw; ACL WHOAMI
            SET a 1; GET a; GET x; MGET a x; SET r 1; GET r; SET w 1; SET w 1 GET; GET w; STRLEN w; FLUSHALL
            CLIENT LIST; WATCH x; MULTI; SET a 2; SET x 2; EXEC; MULTI; KEYS *; EXEC; MULTI; INCR a; EXEC
            AUTH app bad; ACL WHOAMI; AUTH begin pw; MULTI; EXEC; RESET; GET a; AUTH pw; ACL WHOAMI; ACL USERS
            ACL GETUSER default; ACL GETUSER closed; ACL GETUSER x; ACL CAT; ACL CAT x; ACL CAT a b; ACL GENPASS 0
            ACL DRYRUN x get a; ACL DRYRUN app x; ACL DRYRUN app config x; CLIENT KILL USER x; ACL; ACL x
            """;

    @TempDir
    private Path directory;

    @Test
    void usersAreAllowedAndRefusedTheSameInTheSameWords() throws Exception {
        assumeTrue(Files.isExecutable(SERVER), "no redis-server installed");
        Map<String, String> users = new TreeMap<>(Map.of(
                "default",
                "~* &* +@all",
                "app",
                "~a %R~r %W~w +@all -@dangerous",
                "closed",
                "off nopass %R~a* ~b &c +get",
                "begin",
                "+multi",
                "parts",
                "%R~* %W~? +client -client|kill +config|get +@string -set"));
        Vocabulary.CATEGORIES.forEach(category -> users.put(category, "~* +@" + category));
        Path file = Files.write(
                directory.resolve("users.acl"),
                users.keySet().stream()
                        .map(name -> "user " + name + " on >pw " + users.get(name))
                        .toList());
        int port = FreePorts.choose();
        Process process = new ProcessBuilder(
                        SERVER.toString(), "--bind", "127.0.0.1", "--port", "" + port, "--aclfile", file.toString())
                .directory(directory.toFile())
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start();
        try (FakeCluster cluster = FakeCluster.single();
                RedisAdapter adapter = RedisAdapter.builder(cluster.node(0))
                        .bind("127.0.0.1", 0)
                        .aclFile(file)
                        .start();
                RawClient ours = new RawClient(adapter.address());
                RawClient redis = await().ignoreExceptions().until(() -> new RawClient(port), Objects::nonNull)) {
            compare(ours, redis, List.of(CONVERSATION.split("; |\n")));
            List<String> commands = ours.inline("COMMAND LIST FILTERBY PATTERN *")
                    .lines()
                    .filter(line -> Character.isLetter(line.charAt(0)) && !NEWER_THAN_REDIS.contains(line))
                    .toList();
            assertThat(commands).hasSizeGreaterThan(100);
            for (String command : commands) {
                String arity = ours.inline("COMMAND INFO " + command)
                        .lines()
                        .toList()
                        .get(4)
                        .substring(1);
                // Without a source, Redis 7.0 does not check the permission for the destination of PFMERGE.
                int least = command.equals("pfmerge") ? 3 : Math.abs(Integer.parseInt(arity));
                int more = least - (command.contains("|") ? 2 : 1);
                String words = " " + command.replace('|', ' ');
                List<String> lines = new ArrayList<>();
                users.keySet().forEach(user -> lines.add("ACL DRYRUN " + user + words + " a".repeat(more)));
                for (String key : List.of(" r", " w", " x")) {
                    if (STORES_WITH_KEY_COUNT.contains(command)) {
                        lines.add("ACL DRYRUN app" + words + key + " 1 a");
                        lines.add("ACL DRYRUN app" + words + " a 1" + key);
                    } else {
                        lines.add("ACL DRYRUN app" + words + key.repeat(more));
                    }
                    lines.add("ACL DRYRUN app" + words + " a" + key);
                    lines.add("ACL DRYRUN app" + words + " a a" + key + key);
                }
                compare(ours, redis, lines);
            }
        } finally {
            process.destroyForcibly().waitFor();
        }
    }

    private static void compare(RawClient ours, RawClient redis, List<String> lines) throws IOException {
        String all = String.join("\r\n", lines) + "\r\n";
        ours.send(all);
        redis.send(all);
        for (String line : lines) {
            assertThat(ours.reply()).as(line).isEqualTo(redis.reply());
        }
    }
}
