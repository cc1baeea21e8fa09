package io.elastickv.cli.internal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.elastickv.api.Automation;
import io.elastickv.api.BackupInfo;
import io.elastickv.api.Backups;
import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Grant;
import io.elastickv.api.ImportMode;
import io.elastickv.api.KeySlot;
import io.elastickv.api.ReadConsistency;
import io.elastickv.api.Watch;
import io.elastickv.embedded.LocalCluster;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.function.Consumer;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the command-line tool against one cluster, in two ways. The JSON output is tested with a copy of the executable
 * jar, which runs outside the checkout. The text output is tested with a client that runs in the test's JVM.
 */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ToolIT {

    private static final Duration PATIENCE = Duration.ofSeconds(60);

    @TempDir
    private static Path directory;

    private static LocalCluster cluster;
    private static ElastickvNode node;
    private static JarConsole jar;
    private static InProcessTool tool;

    @BeforeAll
    static void start() throws IOException {
        cluster = LocalCluster.builder()
                .drivesPlacement()
                .requestTimeout(PATIENCE)
                .start();
        jar = new JarConsole(directory, cluster.seeds());
        cluster.awaitReady(PATIENCE);
        node = cluster.node(0);
        node.admin().setAutomation(Automation.OFF, PATIENCE);
        tool = new InProcessTool(cluster.seeds(), PATIENCE);
    }

    @AfterAll
    static void stop() throws Exception {
        try (LocalCluster closedLast = cluster;
                JarConsole closedSecond = jar;
                InProcessTool closedFirst = tool) {
            // The try-with-resources statement closes all resources that were started, even if closing one resource
            // fails.
        }
    }

    @Test
    void theJarFindsTheHolderOfALockAndForcesTheLockOpen() throws Exception {
        Grant held = cluster.node(1)
                .coordination()
                .withLease(Duration.ofMinutes(5))
                .mutex("report")
                .acquire();
        CompletableFuture<Grant> waiting = cluster.node(2)
                .coordination()
                .withLease(Duration.ofMinutes(5))
                .mutex("report")
                .acquireAsync();
        await().atMost(PATIENCE)
                .until(() ->
                        jar.run("locks --prefix report").at("/locks/0/waiters").asInt() == 1);

        JsonNode holder = jar.run("locks --prefix report").at("/locks/0/holders/0");
        assertThat(holder.get("node").asText()).isEqualTo(cluster.node(1).name());
        assertThat(holder.at("/fence/token").asLong()).isEqualTo(held.fence().token());
        assertThat(tool.run(ExitCode.OK, "locks"))
                .containsPattern("report +" + cluster.node(1).name() + " +all +"
                        + held.fence().token() + " +1");
        assertThat(jar.run("locks --prefix other").get("locks")).isEmpty();

        assertThat(jar.run("force-unlock report").get("endedGrants").asInt()).isEqualTo(1);
        assertThat(waiting).succeedsWithin(PATIENCE);
        waiting.join().close();
        assertThat(jar.send("force-unlock unused").at("/error/exitCode").asInt())
                .isEqualTo(ExitCode.NOT_FOUND);
    }

    @Test
    void theJarFindsTheHottestShard() {
        Bytes key = Bytes.utf8("popular");
        int shard = cluster.shardOf(key);
        await().atMost(PATIENCE).untilAsserted(() -> {
            for (int i = 0; i < 200; i++) {
                node.store().get(key, ReadConsistency.local());
            }
            JsonNode shards = jar.run("hot").get("shards");
            assertThat(shards.at("/0/shard").asInt(-1)).isEqualTo(shard);
            assertThat(shards.at("/0/readsPerSecond").asDouble()).isPositive();
            assertThat(tool.run(ExitCode.OK, "hot", "--limit=1").lines())
                    .hasSize(2)
                    .last()
                    .asString()
                    .startsWith(shard + " ");
        });
    }

    @Test
    void theJarRestoresAsManyEntriesAsItExported() throws Exception {
        node.store().clear();
        DistributedMap<String, String> prices = node.map("prices", Codecs.utf8(), Codecs.utf8());
        IntStream.range(0, 20).forEach(i -> prices.put("item" + i, "price" + i));
        node.store().put(Bytes.utf8("plain"), Bytes.utf8("value"));
        JsonNode exported;
        // Hold a lock during the export, so that the backup file also contains internal entries. The reported number of
        // entries must not include the internal entries.
        try (Grant held = node.coordination().mutex("during-export").acquire()) {
            exported = jar.run("export all.backup");
        }
        assertThat(exported.get("entries").asLong()).isEqualTo(21);
        assertThat(node.backups().verify(directory.resolve("all.backup")).entries())
                .isEqualTo(21);
        assertThat(jar.send("import all.backup").at("/error/message").asText()).contains("use --over-existing");

        node.store().clear();
        JsonNode imported = jar.run("import all.backup");
        assertThat(imported.get("restored").asLong()).isEqualTo(21);
        assertThat(imported.get("backup")).isEqualTo(exported);
        assertThat(prices.get("item7")).contains("price7");
        assertThat(jar.errors()).contains("exporting: ", "verifying: ", "importing: ");
    }

    @Test
    void theProgressOfEachStageEndsWithAllEntries(@TempDir Path files) {
        node.store().put(Bytes.utf8("key"), Bytes.utf8("value"));
        Map<Backups.Progress.Stage, Backups.Progress> last = new LinkedHashMap<>();
        Consumer<Backups.Progress> listener = progress -> last.put(progress.stage(), progress);
        BackupInfo info = node.backups().exportTo(files.resolve("backup"), PATIENCE, listener);
        node.backups().importFrom(files.resolve("backup"), ImportMode.OVER_EXISTING, PATIENCE, listener);
        assertThat(last.keySet()).containsExactly(Backups.Progress.Stage.values());
        assertThat(last.values()).extracting(Backups.Progress::entries).containsOnly(info.entries());
        assertThat(last.get(Backups.Progress.Stage.EXPORTING).fraction()).isEqualTo(1);
        assertThat(last.get(Backups.Progress.Stage.IMPORTING).fraction()).isEqualTo(1);
    }

    @Test
    void queuesAreListedWithTheirMessages() throws Exception {
        var queue = node.queue("jobs\u001b", Codecs.utf8());
        queue.enqueue("now");
        queue.enqueue("later", Duration.ofHours(1));
        assertThat(tool.run(ExitCode.OK, "collections")).containsPattern("queue +jobs\\\\x1b +2 +1 +1 +0 +0");
        assertThat(tool.run(ExitCode.OK, "collections", "--json")).contains("\"kind\":\"QUEUE\"", "\"delayed\":1");
        queue.clear();
    }

    @Test
    void topicsAreListedWithTheirSubscribers() {
        var topic = node.topic("news", Codecs.utf8());
        try (Watch.Registration first = topic.subscribe(message -> {});
                Watch.Registration second = topic.subscribe(message -> {})) {
            await().atMost(PATIENCE).untilAsserted(() -> {
                assertThat(tool.run(ExitCode.OK, "collections")).containsPattern("topic +news +2 +- +- +- +-");
                assertThat(tool.run(ExitCode.OK, "collections", "--json")).contains("\"kind\":\"TOPIC\"");
            });
        }
    }

    @Test
    void namesWithControlCharactersAreEscaped() throws Exception {
        String name = "red\u001b[31m\nline";
        String escaped = "red\\x1b[31m\\x0aline";
        DistributedMap<String, String> map = node.map(name, Codecs.utf8(), Codecs.utf8());
        map.put("key", "value");
        try (Grant held = node.coordination()
                        .withLease(Duration.ofMinutes(5))
                        .mutex(name)
                        .acquire();
                Watch.Registration watching = map.watch().listen(change -> {})) {
            assertThat(tool.run(ExitCode.OK, "maps")).containsPattern(Pattern.quote(escaped) + " +1 +\\d+ B");
            assertThat(tool.run(ExitCode.OK, "locks")).contains(escaped);
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(tool.run(ExitCode.OK, "watches"))
                            .containsPattern(Pattern.quote(escaped) + " +all keys .* 1 on " + node.name()));
            assertThat(jar.run("maps").findValuesAsText("name")).contains(name);
            assertThat(jar.run("watches").findValuesAsText("map")).contains(name);
            assertThat(tool.run(ExitCode.OK, "force-unlock", name)).contains(escaped);
        }
        tool.run(ExitCode.NOT_FOUND, "force-unlock", name);
        assertThat(tool.errors()).contains(escaped).doesNotContain("\u001b");
    }

    @Test
    void theRemainingCommandsPrintJson() throws Exception {
        long version = jar.run("put greeting hello").get("version").asLong();
        assertThat(jar.run("get greeting"))
                .hasToString("{\"value\":\"hello\",\"version\":" + version + ",\"expiresAt\":null}");
        assertThat(jar.run("scan --prefix greet")).hasToString("{\"keys\":[\"greeting\"],\"more\":false}");
        assertThat(jar.run("explain greeting").get("slot").asInt()).isEqualTo(KeySlot.of(Bytes.utf8("greeting")));
        assertThat(jar.run("delete greeting").get("deleted").asBoolean()).isTrue();
        assertThat(jar.send("get greeting").at("/error/kind").asText()).isEqualTo("not found");

        JsonNode status = jar.run("status --replicas");
        assertThat(status.get("clusterId").asText()).isEqualTo(node.cluster().clusterId());
        assertThat(status.get("machines").has(node.name())).isTrue();
        assertThat(status.get("zoneLossRisk").asText()).startsWith("No second zone");
        assertThat(status.get("replicas")).hasSameSizeAs(status.get("shards"));
        assertThat(jar.run("memory").findValuesAsText("node")).contains(node.name());
        assertThat(tool.run(ExitCode.OK, "memory")).containsPattern(node.name() + " +heap ");
        assertThat(jar.run("rebalance off")).hasToString("{\"automation\":\"OFF\"}");
        assertThat(jar.run("plan").get("automation").asText()).isEqualTo("OFF");
        assertThat(jar.run("replication 3")).hasToString("{\"replicationFactor\":3}");
        assertThat(jar.run("ready " + node.name()).get("missing")).isEmpty();
        assertThat(jar.run("upgrade").get("nodeVersions").has(node.name())).isTrue();
        assertThat(jar.run("help").get("help").asText()).contains("force-unlock");
        assertThat(tool.run(ExitCode.OK, "heat", "--json", "--for=1ms", "--columns=4")
                        .lines())
                .filteredOn(line -> !line.startsWith("{\"operation\""))
                .singleElement()
                .asString()
                .matches("\\{\"time\":.*\"columns\":\\[([^,]+,){3}[^,]+]}");
        for (String invalid : List.of(
                "split 99 1",
                "merge 99",
                "move 99 a b",
                "add-replica 99 a",
                "remove-replica 99 a",
                "drain nobody",
                "go-on-without nobody",
                "frobnicate",
                "get")) {
            assertThat(jar.send(invalid).at("/error/exitCode").asInt())
                    .as(invalid)
                    .isEqualTo(ExitCode.USAGE);
        }
    }

    @Test
    void errorsNameTheOptionsOfTheCommand() {
        String file = directory.resolve("never-written").toString();
        assertThat(tool.run(ExitCode.USAGE, "export", file, "--within", "0s", "--json"))
                .contains("--within 0s: must be positive");
        assertThat(tool.run(ExitCode.USAGE, "--json", "drain", node.name(), "--wait", "0s"))
                .contains("--wait 0s: must be positive");
        assertThat(tool.run(ExitCode.USAGE, "put", "key", "value", "--ttl", "0s"))
                .isEmpty();
        assertThat(tool.errors()).startsWith("invalid: --ttl 0s: must be at least 1 ms");
        tool.run(ExitCode.USAGE, "drain", node.name());
        assertThat(tool.errors()).contains("run 'rebalance repairs' first");
    }

    @Test
    void theStatusPageIsServedOnTheLoopbackAddress() throws Exception {
        FutureTask<String> serving = new FutureTask<>(() -> tool.run(ExitCode.OK, "serve", "--port=0", "--json"));
        Thread thread = new Thread(serving, "serve");
        thread.start();
        try {
            await().atMost(PATIENCE).until(() -> tool.output().matches("\\{\"url\".*\\n"));
            URI page = URI.create(
                    new ObjectMapper().readTree(tool.output()).get("url").asText());
            assertThat(page.getHost()).isEqualTo("127.0.0.1");
            try (InputStream html = page.toURL().openStream()) {
                assertThat(html.readAllBytes()).asString(UTF_8).contains("<html");
            }
        } finally {
            thread.interrupt();
            thread.join();
        }
        assertThat(jar.run("serve --port 0 --for 1ms").get("url").asText()).startsWith("http://127.0.0.1:");
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            String port = "--port " + taken.getLocalPort();
            assertThat(jar.send("serve " + port).at("/error/message").asText()).contains("cannot listen", port);
        }
    }

    @Test
    void theJarHasALicenseNoticeForEachLibrary() throws IOException {
        try (JarFile file = new JarFile(JarConsole.BUILT_JAR.toFile())) {
            String notices = new String(
                    file.getInputStream(file.getEntry("META-INF/THIRD-PARTY.txt"))
                            .readAllBytes(),
                    UTF_8);
            List<String> packages = Pattern.compile("(?m)^\\S.* \\(([a-z., ]+\\d?[a-z]*)\\)$")
                    .matcher(notices)
                    .results()
                    .flatMap(library -> Stream.of(library.group(1).split(", ")))
                    .map(name -> name.replace('.', '/') + "/")
                    .toList();
            assertThat(file.stream()
                            .map(JarEntry::getName)
                            .map(name -> name.replaceFirst("^META-INF/versions/\\d+/", "")))
                    .filteredOn(name ->
                            name.endsWith(".class") && (!name.startsWith("io/elastickv/") || name.contains("/shaded/")))
                    .isNotEmpty()
                    .filteredOn(name -> packages.stream().noneMatch(name::startsWith))
                    .isEmpty();
            assertThat(file.getInputStream(file.getEntry("META-INF/LICENSE")).readAllBytes())
                    .asString(UTF_8)
                    .contains("Apache License");
            assertThat(file.getInputStream(file.getEntry("META-INF/LICENSE.txt"))
                            .readAllBytes())
                    .asString(UTF_8)
                    .contains("QOS.ch");
        }
    }
}
