package io.elastickv.cli.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.EphemeralEntry;
import io.elastickv.api.Expiry;
import io.elastickv.api.Limits;
import io.elastickv.api.PutOptions;
import io.elastickv.api.VersionedValue;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.internal.shared.NodeInternals;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("ci")
@Timeout(300)
class JsonLinesIT {

    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final Instant LATER = Instant.parse("2100-01-01T00:00:00.123Z");

    private static LocalCluster cluster;
    private static ElastickvNode node;
    private static DistributedMap<String, String> users;
    private static InProcessTool tool;

    @TempDir
    private Path directory;

    private Path file;

    @BeforeAll
    static void start() {
        cluster = LocalCluster.builder()
                .nodes(1)
                .shards(2)
                .requestTimeout(PATIENCE)
                .startAndAwaitReady();
        node = cluster.node(0);
        await().atMost(PATIENCE).until(NodeInternals.of(node)::supportsCollections);
        users = node.map("users", Codecs.utf8(), Codecs.utf8());
        tool = new InProcessTool(cluster.seeds(), PATIENCE);
    }

    @AfterAll
    static void stop() {
        try (LocalCluster closedLast = cluster;
                InProcessTool closedFirst = tool) {
            // The try-with-resources statement closes all resources that were started.
        }
    }

    @BeforeEach
    void clear() {
        node.store().clear();
        file = directory.resolve("entries.jsonl");
    }

    @Test
    void keysAndMapEntriesReturnWithTheirExpiry() throws IOException {
        users.withExpiry(Expiry.at(LATER)).put("zoë", "Köln");
        putEntries(0, 2_000);

        assertThat(tool.run(0, "export-jsonl", file)).contains("2001 exported, 0 skipped");
        assertThat(directory.toFile().list()).containsExactly("entries.jsonl");
        assertThat(Files.readAllLines(file))
                .contains("{\"map\":\"users\",\"key\":\"zoë\",\"value\":\"Köln\",\"expiresAt\":\"" + LATER + "\"}");
        tool.run(2, "export-jsonl", file);
        assertThat(tool.errors()).contains("exists already");
        node.store().clear();
        assertThat(tool.run(0, "import-jsonl", file)).contains("2001 imported, 0 already existed, 0 had expired");

        assertThat(users.getVersioned("zoë").orElseThrow().expiresAt()).contains(LATER);
        assertEntries(0, 2_000);
    }

    @Test
    void reportsWhatTheFormatCannotHoldAndLeavesOutEphemeralEntries() throws IOException {
        users.put("ann", "Oslo");
        node.set("tags", Codecs.utf8()).add("new");
        node.queue("jobs", Codecs.utf8()).enqueue("mail");
        node.idGenerator("orders").nextId();

        try (EphemeralEntry entry = node.coordination().putEphemeral(Bytes.utf8("online"), Bytes.empty())) {
            assertThat(tool.run(3, "export-jsonl", file)).contains("1 exported");
            assertThat(tool.errors())
                    .contains("collections and paged bitmaps: 1", "records of queues", "ID generators: 1");
        }

        assertThat(Files.readAllLines(file)).singleElement().asString().contains("Oslo");
    }

    @Test
    void convertsSelectedMapsOfABackup() throws IOException {
        users.put("ann", "Oslo");
        node.map("users2", Codecs.utf8(), Codecs.utf8()).put("bob", "Rome");
        node.set("tags", Codecs.utf8()).add("new");
        Path backup = directory.resolve("backup");
        node.backups().exportTo(backup, PATIENCE);
        users.clear();

        assertThat(tool.run(
                        0, "export-jsonl", file, "--from-backup", backup, "--map", "users", "--map", "usres", "--json"))
                .contains("{\"exported\":1,\"skipped\":{},\"emptyMaps\":[\"usres\"]}");

        assertThat(Files.readAllLines(file)).singleElement().asString().contains("Oslo");
    }

    @Test
    void replacesKeysOnlyOnRequestAndInTheOrderOfTheFile() throws IOException {
        users.put("ann", "old");
        Files.writeString(file, """
                {"map":"users","key":"ann","value":"new"}
                {"map":"users","key":"bob","value":"first"}
                {"map":"users","key":"bob","value":"second"}
                {"map":"users","key":"eve","value":"gone","expiresAt":"1970-01-01T00:00:00Z"}
                """);

        assertThat(tool.run(0, "import-jsonl", file)).contains("1 imported, 2 already existed, 1 had expired");
        assertThat(users.snapshot()).isEqualTo(Map.of("ann", "old", "bob", "first"));
        assertThat(tool.run(0, "import-jsonl", file, "--over-existing")).contains("3 imported");
        assertThat(users.snapshot()).isEqualTo(Map.of("ann", "new", "bob", "second"));
    }

    @Test
    void anInvalidLinePreventsAllWrites() throws IOException {
        Files.writeString(file, "{\"key\":\"a\",\"value\":\"b\"}\n{\"key\":\"c\"}\n");

        tool.run(2, "import-jsonl", file);
        assertThat(tool.errors()).contains("line 2", "Nothing was imported");

        assertThat(node.store().size()).isZero();
    }

    @Test
    @Tag("extended")
    @Timeout(1_800)
    void aMillionEntriesAndTheLargestValuesReturnUnchangedOnASmallHeap() throws Exception {
        int count = 1_000_000;
        IntStream.range(0, count / 2_000).forEach(page -> putEntries(page * 2_000, 2_000));
        List<Bytes> largest = List.of(
                Bytes.utf8("x".repeat(Limits.MAX_VALUE_BYTES - 3) + "東"),
                Bytes.copyOf(new byte[Limits.MAX_VALUE_BYTES]));
        IntStream.range(0, 4).forEach(i -> node.store().put(Bytes.utf8("large" + i), largest.get(i % 2)));
        String seeds = "--seeds=" + String.join(",", cluster.seeds());

        assertThat(SmallHeapTool.run("export-jsonl", file.toString(), seeds)).contains("1000004 exported");
        node.store().clear();
        assertThat(SmallHeapTool.run("import-jsonl", file.toString(), seeds)).contains("1000004 imported");

        assertThat(node.store().size()).isEqualTo(count + 4);
        IntStream.range(0, count / 2_000).forEach(page -> assertEntries(page * 2_000, 2_000));
        for (int i = 0; i < 4; i++) {
            assertThat(node.store().get(Bytes.utf8("large" + i)).map(VersionedValue::value))
                    .contains(largest.get(i % 2));
        }
    }

    /** Returns binary or non-ASCII bytes, depending on the number. */
    private static Bytes bytesOf(int number) {
        return number % 3 == 0
                ? Bytes.copyOf(
                        ByteBuffer.allocate(4).putInt(number * 0x9e3779b1).array())
                : Bytes.utf8("ключ😀" + number);
    }

    private static Bytes keyOf(int number) {
        return number % 2 == 0
                ? bytesOf(number)
                : node.map("größe:{x}", Codecs.bytes(), Codecs.bytes()).storeKey(bytesOf(number));
    }

    private static Optional<Instant> expiryOf(int number) {
        return number % 5 == 0 ? Optional.of(LATER.plusMillis(number)) : Optional.empty();
    }

    private static void putEntries(int first, int count) {
        IntStream.range(first, first + count)
                .mapToObj(i -> node.asyncStore()
                        .put(
                                keyOf(i),
                                bytesOf(i + 1),
                                PutOptions.defaults()
                                        .expiry(expiryOf(i).map(Expiry::at).orElse(Expiry.never()))))
                .toList()
                .forEach(CompletableFuture::join);
    }

    private static void assertEntries(int first, int count) {
        List<Bytes> keys = IntStream.range(first, first + count)
                .mapToObj(JsonLinesIT::keyOf)
                .toList();
        Map<Bytes, VersionedValue> found = node.store().getAll(keys).values();
        assertThat(found).hasSize(count);
        for (int i = first; i < first + count; i++) {
            VersionedValue stored = found.get(keys.get(i - first));
            assertThat(stored).isEqualTo(new VersionedValue(bytesOf(i + 1), stored.version(), expiryOf(i)));
        }
    }
}
