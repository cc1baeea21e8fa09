package io.elastickv.classpath;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.Elastickv;
import io.elastickv.spring.ElastickvAutoConfiguration;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.env.MapPropertySource;
import redis.clients.jedis.Jedis;

/** Runs the two ways of selecting the jgroups-raft engine that need further modules. */
@Timeout(180)
class JGroupsRaftExamplesIT {

    @TempDir
    Path directory;

    @Test
    void theProgramOfTheReadmeServesRedisFromJGroupsRaftAndChronicleMap() throws Exception {
        Matcher block = Pattern.compile("```java\\R([^`]*class Server [^`]*)```")
                .matcher(Files.readString(Path.of("../../README.md")));
        assertThat(block.find()).isTrue();
        String source = block.group(1)
                .replace("6379", "0")
                .replace(
                        "Elastickv.builder()",
                        "Elastickv.builder().port(" + freePort() + ").requestTimeout(java.time.Duration.ofMinutes(1))");
        Files.writeString(directory.resolve("Server.java"), source);

        try (ChildJvm server = ChildJvm.start(directory, "Server.java")) {
            Pattern ready = Pattern.compile("redis-cli -p (\\d+)\\R");
            await().atMost(Duration.ofMinutes(1))
                    .until(() -> ready.matcher(server.output()).find()
                            || !server.process().isAlive());
            Matcher port = ready.matcher(server.output());
            assertThat(port.find()).as(server.output()).isTrue();
            try (Jedis redis = new Jedis("127.0.0.1", Integer.parseInt(port.group(1)), 60_000)) {
                assertThat(redis.set("hello", "world")).isEqualTo("OK");
                assertThat(redis.get("hello")).isEqualTo("world");
            }
            server.process().getOutputStream().close();

            assertThat(server.process().waitFor()).as(server.output()).isZero();
            assertThat(server.output()).contains("values off heap in Chronicle Map");
        }
        assertBelongsToJGroupsRaft("a", directory.resolve("data/a"));
    }

    @Test
    void springPropertiesSelectTheEngine() throws Exception {
        try (var context = spring("elastickv.jgroups-raft.members", "a")) {
            var store = context.getBean(ElastickvNode.class).store();
            store.put(Bytes.utf8("hello"), Bytes.utf8("world"));
            assertThat(store.get(Bytes.utf8("hello"))).isPresent();
        }
        assertBelongsToJGroupsRaft("a", directory);
    }

    @Test
    void aStackWithoutMembersIsRefused() {
        assertThatThrownBy(() -> spring("elastickv.jgroups-raft.stack", "tcp.xml"))
                .hasStackTraceContaining("jgroups-raft.members is not set");
    }

    private AnnotationConfigApplicationContext spring(String property, String value) throws Exception {
        var context = new AnnotationConfigApplicationContext();
        Map<String, Object> properties = Map.of(
                property,
                value,
                "elastickv.name",
                "a",
                "elastickv.port",
                freePort(),
                "elastickv.request-timeout",
                "60s",
                "elastickv.data-directory",
                directory.toString());
        context.getEnvironment().getPropertySources().addFirst(new MapPropertySource("test", properties));
        context.register(ElastickvAutoConfiguration.class);
        context.refresh();
        return context;
    }

    private static void assertBelongsToJGroupsRaft(String name, Path data) {
        assertThatThrownBy(() -> Elastickv.builder()
                        .name(name)
                        .port(0)
                        .dataDirectory(data)
                        .start()
                        .close())
                .hasMessageContaining("jgroups-raft");
    }

    private static int freePort() throws Exception {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return socket.getLocalPort();
        }
    }
}
