package io.elastickv.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.ImportMode;
import io.elastickv.api.InvalidRequestException;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.replicas.directory.NodeDirectory;
import io.elastickv.embedded.internal.shared.ConfiguredPaths;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ConfiguredPathsIT {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final Path HOME = Path.of(System.getProperty("user.home"));
    private static final Bytes KEY = Bytes.utf8("key");

    @TempDir
    Path root;

    private static Elastickv node(Path directory) {
        return Elastickv.builder()
                .name("n1")
                .port(0)
                .shards(1)
                .storage(StorageEngine.HEAP)
                .requestTimeout(PATIENCE)
                .dataDirectory(directory);
    }

    @Test
    void aLeadingTildeMeansTheHomeOfTheUser() {
        assertThat(DataPath.resolve("n1", Path.of("~/no such/data"))).isEqualTo(HOME.resolve("no such/data"));
        assertThat(ConfiguredPaths.resolve("file", Path.of("~"))).isEqualTo(HOME);
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Tls.keyStore(Path.of("~/no such.p12"), "password"))
                .withMessageContaining(HOME.resolve("no such.p12").toString());
    }

    @ParameterizedTest
    @ValueSource(strings = {"data", "/data", "a/~/b", "a~", "job@2/kv", "100%/kv", "a$b/$1", "{a}/kv", "../it's"})
    void ordinaryPathsStay(String path) {
        assertThat(DataPath.resolve("n1", Path.of(path))).isEqualTo(Path.of(path));
        assertThat(ConfiguredPaths.resolve("file", Path.of(path))).isEqualTo(Path.of(path));
    }

    @ParameterizedTest
    @ValueSource(strings = {"${UNSET}/kv", "n${i}", "${A:/b}/kv", "$(POD)", "$HOME/kv", "%APPDATA%/kv", "{{ .dir }}"})
    void aPlaceholderInTheDataDirectoryIsRefusedBeforeAnythingIsCreated(String path) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> node(root.resolve(path)).start().close())
                .withMessageContainingAll("dataDirectory", "unresolved placeholder");
        assertThat(root).isEmptyDirectory();
    }

    @ParameterizedTest
    @CsvSource({"~ann/kv, home directory", "?/kv, home directory", "file:/kv, URL", "'\"/kv\"', quotation"})
    void otherTextThatNoProgramReplacedIsRefused(String path, String reason) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> DataPath.resolve("n1", Path.of(path)))
                .withMessageContaining(reason);
    }

    @Test
    void aPlaceholderInAnotherSettingIsRefused() {
        List<UnaryOperator<Elastickv>> mistakes = List.of(
                builder -> builder.address("${POD_IP}", 0).bindAddress("127.0.0.1", 0),
                builder -> builder.bindAddress("${POD_IP}", 0),
                builder -> builder.join("${FIRST}:7801"),
                builder -> builder.dns("$(SERVICE).local:7801"),
                builder -> builder.discovery(List::of).founder("${APP}-0"),
                builder -> builder.name("${POD}"),
                builder -> builder.tls(Tls.pem(root.resolve("${CERTS}/tls.crt"), root, root)));
        for (UnaryOperator<Elastickv> mistake : mistakes) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> mistake.apply(node(root)).start().close())
                    .withMessageContaining("unresolved placeholder");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"~backup.tmp", "'26 backup", "file:1"})
    void onlyTheStartOfAPathCanBeAHomeDirectoryAQuotationMarkOrAUrl(String name) {
        assertThat(ConfiguredPaths.resolve("file", root.resolve(name))).isEqualTo(root.resolve(name));
    }

    @Test
    void aNodeThatCanDoWithoutAContactAcceptsItsPlaceholder() {
        NetworkSettings settings = new NetworkSettings();
        settings.host = "127.0.0.1";
        settings.join = AddressList.parse("join", List.of("${FIRST}:7801,127.0.0.1:7802"));
        assertThatIllegalArgumentException()
                .isThrownBy(() -> settings.check(root))
                .withMessageContaining("unresolved placeholder");
        assertThatNoException().as("storage-less").isThrownBy(() -> settings.check(null));
        NodeDirectory.open(Environment.SYSTEM, root, "n1").close();
        assertThatNoException().as("restarted").isThrownBy(() -> settings.check(root));
    }

    @Test
    void dataUnderALiteralNameStaysInUseUntilItIsMoved() throws IOException {
        Path literal = Files.createDirectories(root.resolve("${VOLUME}/kv"));
        try (ElastickvNode node = node(literal).start()) {
            node.store().put(KEY, KEY);
        }
        Path intended = Files.createDirectories(root.resolve("mnt/volume/kv"));
        assertThatIllegalStateException()
                .isThrownBy(() -> node(intended).start().close())
                .withMessageContainingAll(literal.toString(), "move its contents to " + intended);

        Files.delete(intended);
        Files.move(literal, intended);
        try (ElastickvNode node = node(intended).start()) {
            assertThat(node.store().get(KEY)).isPresent();

            Path backup = root.resolve("backup-${DATE}");
            assertThatThrownBy(() -> node.backups().exportTo(backup, PATIENCE))
                    .isInstanceOf(InvalidRequestException.class)
                    .hasMessageContaining("unresolved placeholder");
            assertThatThrownBy(() -> node.backups().importFrom(backup, ImportMode.OVER_EXISTING, PATIENCE))
                    .hasMessageContaining("unresolved placeholder");
            Path inExisting = root.resolve("${VOLUME}/backup");
            node.backups().exportTo(inExisting, PATIENCE);
            assertThat(node.backups().verify(inExisting).entries()).isOne();
        }
    }

    @ParameterizedTest
    @CsvSource({"~/kv, home/ann/kv", "${DIR}, a/b", "a/n${i}/kv, a/n1/kv", "${A}/${B}/kv, a/b/kv", "?/kv, other"})
    void onlyTheOwnerOfDataUnderALiteralNameIsKeptFromStartingEmpty(String literal, String intended) {
        NodeDirectory.open(Environment.SYSTEM, root.resolve(literal), "n1").close();
        assertThatIllegalStateException()
                .isThrownBy(() -> DataPath.resolve("n1", root.resolve(intended)))
                .withMessageContaining(root.resolve(literal).toString());
        assertThat(DataPath.resolve("n2", root.resolve(intended))).isEqualTo(root.resolve(intended));
    }

    @Test
    void aNodeInATemporaryDirectoryIgnoresDataThatWasLeftElsewhere() {
        Path working = root.resolve("project");
        Path temporary = root.resolve("tmp");
        assertThat(DataPath.placesToSearch(temporary.resolve("test/n1"), working, temporary))
                .containsExactly(temporary.resolve("test"));
        assertThat(DataPath.placesToSearch(root.resolve("volume/n1"), working, temporary))
                .contains(working, root.resolve("volume"), root);
    }
}
