package io.elastickv.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.Bytes;
import io.elastickv.api.ImportMode;
import io.elastickv.embedded.LocalCluster;
import io.elastickv.embedded.StorageEngine;
import io.elastickv.embedded.internal.shared.JdkTimer;
import java.io.File;
import java.lang.ref.WeakReference;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Imitates an application server in a new JVM, in which no test has started any thread of the JDK or of RocksDB. */
@Timeout(120)
@Tag("ci")
@EnabledOnOs(OS.LINUX)
final class RedeployIT {

    @Test
    void closedNodesLeaveNeitherThreadsNorTheirClassLoaderBehind(@TempDir Path directory) throws Exception {
        Path output = directory.resolve("output");
        Process server = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-XX:SoftRefLRUPolicyMSPerMB=0",
                        "-cp",
                        System.getProperty("surefire.test.class.path", System.getProperty("java.class.path")),
                        Server.class.getName(),
                        directory.toString())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            int status = server.waitFor();
            assertThat(status).as(Files.readString(output)).isZero();
        } finally {
            server.destroyForcibly();
        }
    }

    /** Runs the application on a thread that outlives the application. */
    public static final class Server {
        private record Marker(int number) {}

        public static void main(String[] args) throws Exception {
            WeakReference<ClassLoader> loader = deploy(args[0]);
            // The JDK refers to the most recently compared record class (JDK-8078641).
            Marker marker = new Marker(1);
            System.out.println(marker + " " + marker.hashCode() + " " + marker.equals(new Marker(2)));
            await().untilAsserted(() -> {
                assertThat(new File("/proc/self/task").listFiles())
                        .extracting(task -> Files.readString(task.toPath().resolve("comm")))
                        .noneMatch(name -> name.startsWith("rocksdb"));
                System.gc();
                assertThat(loader.get()).isNull();
            });
        }

        private static WeakReference<ClassLoader> deploy(String directory) throws Exception {
            List<URL> urls = new ArrayList<>();
            for (String part : System.getProperty("java.class.path").split(File.pathSeparator)) {
                urls.add(Path.of(part).toUri().toURL());
            }
            try (var loader = new URLClassLoader(urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
                Thread.currentThread().setContextClassLoader(loader);
                loader.loadClass(Application.class.getName())
                        .getMethod("run", Path.class)
                        .invoke(null, Path.of(directory));
                return new WeakReference<>(loader);
            } finally {
                Thread.currentThread().setContextClassLoader(Server.class.getClassLoader());
            }
        }
    }

    /** Uses a node on disk and a node on the heap. */
    public static final class Application {
        public static void run(Path directory) {
            Duration patience = Duration.ofSeconds(60);
            try (LocalCluster cluster = LocalCluster.builder()
                    .nodes(2)
                    .shards(2)
                    .directory(directory)
                    .customize((i, builder) -> builder.storage(i == 0 ? StorageEngine.DISK : StorageEngine.HEAP))
                    .startAndAwaitReady()) {
                for (int node = 0; node < 2; node++) {
                    Path backup = directory.resolve("backup-" + node);
                    cluster.store(node).put(Bytes.utf8("key"), Bytes.utf8("value"));
                    cluster.node(node).backups().exportTo(backup, patience);
                    cluster.node(node).backups().importFrom(backup, ImportMode.OVER_EXISTING, patience);
                }
                // The adapters use the JDK's timer in this way.
                JdkTimer.start();
                new CompletableFuture<>()
                        .completeOnTimeout(true, 1, TimeUnit.MILLISECONDS)
                        .join();
            }
        }
    }
}
