package io.elastickv.rocksdb;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.FreePorts;
import io.elastickv.embedded.StorageEngine;
import io.elastickv.embedded.TmpfsMounts;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.RocksDB;

/** Starts nodes in JVMs in which the disk storage cannot work. */
@Timeout(120)
final class StartupErrorsIT {
    @TempDir
    private Path directory;

    static final class OneNode {
        private OneNode() {}

        public static void main(String[] args) {
            Elastickv.builder()
                    .name("n1")
                    .address("127.0.0.1", Integer.parseInt(args[0]))
                    .storage(StorageEngine.valueOf(System.getProperty("storage", "DISK")))
                    .dataDirectory(Path.of(args[1]))
                    .start()
                    .close();
        }
    }

    /** Returns the output of a start that must fail, in a JVM that lacks the jars of some classes. */
    private String failureOf(String option, Class<?>... missing) throws Exception {
        List<String> classPath = new ArrayList<>(
                List.of(System.getProperty("surefire.test.class.path", System.getProperty("java.class.path"))
                        .split(File.pathSeparator)));
        for (Class<?> type : missing) {
            classPath.remove(Path.of(type.getProtectionDomain()
                            .getCodeSource()
                            .getLocation()
                            .toURI())
                    .toString());
        }
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        option,
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        String.join(File.pathSeparator, classPath),
                        OneNode.class.getName(),
                        Integer.toString(FreePorts.choose()),
                        directory.resolve("data").toString())
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as(output).isNotZero();
        assertThat(output).contains("IllegalStateException");
        return output;
    }

    @Test
    void aMissingModuleIsNamedBeforeTheDirectoryIsCreated() throws Exception {
        assertThat(failureOf("-Dstorage=DISK", RocksDbProvider.class))
                .contains("Add the dependency io.elastickv:elastickv-rocksdb");
        assertThat(failureOf("-Dstorage=DISK", RocksDB.class)).contains("rocksdbjni 11.14.x is not on the class path");
        assertThat(directory.resolve("data")).doesNotExist();
    }

    @Test
    void anotherStorageNeedsTheModuleUntilTheDataIsConverted() throws Exception {
        OneNode.main(new String[] {
            Integer.toString(FreePorts.choose()), directory.resolve("data").toString()
        });
        Path database = Files.createFile(
                Files.createDirectories(directory.resolve("data/checkpoints/0")).resolve("00000000000000ff.database"));

        assertThat(failureOf("-Dstorage=HEAP", RocksDbProvider.class))
                .contains("has data of the disk storage", "elastickv-rocksdb");
        assertThat(database).exists();
    }

    @Test
    void anUnsupportedPlatformIsNamed() throws Exception {
        assertThat(failureOf("-Dos.arch=mips64")).contains("no native library", "mips64", "choose another storage");
    }

    @Test
    void aTemporaryDirectoryThatForbidsExecutionIsNamed() throws Exception {
        try (TmpfsMounts mounts = new TmpfsMounts(StartupErrorsIT.class)) {
            Path temporary = directory.resolve("temporary");
            mounts.mount(temporary, "size=64m,noexec");

            assertThat(failureOf("-Djava.io.tmpdir=" + temporary))
                    .contains(temporary.toString(), "noexec", "ROCKSDB_SHAREDLIB_DIR");
            assertThat(temporary).isEmptyDirectory();
        }
    }
}
