package io.elastickv.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedMap;
import io.elastickv.api.ElastickvNode;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.File;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.annotation.Bean;

/** Tests the starts that need a JVM of their own, because they halt the JVM or write to its working directory. */
class SeparateProcessIT {
    private static final String TRAINING = "-Dspring.context.exit=onRefresh";

    @EnableCaching
    static class Application {
        @Bean
        DistributedMap<String, String> prices(ElastickvNode node) {
            var prices = node.map("prices", Codecs.utf8(), Codecs.utf8());
            if (Boolean.getBoolean("write")) {
                node.awaitReady(Duration.ofSeconds(60));
                prices.put("tea", "3");
                System.out.println("Tea costs " + prices.get("tea").orElseThrow());
            }
            return prices;
        }

        @Bean
        SmartInitializingSingleton meters(List<MeterBinder> binders) {
            return () -> {
                binders.forEach(binder -> binder.bindTo(new SimpleMeterRegistry()));
                System.out.println("All beans exist");
            };
        }

        public static void main(String[] arguments) {
            new WebApplicationContextRunner()
                    .withUserConfiguration(Application.class)
                    .withConfiguration(Applications.autoConfigurations())
                    .withPropertyValues("elastickv.storage=heap", "elastickv.shards=1")
                    .withPropertyValues(
                            "spring.main.cloud-platform=none", "elastickv.cache.caches.products.near.enabled=true")
                    .run(context -> System.out.println(
                            "Started " + context.getBean(ElastickvNode.class).name()));
        }
    }

    @TempDir
    Path work;

    @TempDir
    Path logs;

    private String run(String... options) throws Exception {
        String classPath = Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
                .map(entry -> Path.of(entry).toAbsolutePath().toString())
                .collect(Collectors.joining(File.pathSeparator));
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-Xmx256m"));
        command.addAll(List.of(options));
        command.addAll(List.of("-cp", classPath, Application.class.getName()));
        Path log = logs.resolve("output");
        Process process = new ProcessBuilder(command)
                .directory(work.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            assertThat(process.waitFor(3, TimeUnit.MINUTES)).isTrue();
            String output = Files.readString(log);
            assertThat(process.exitValue()).as(output).isZero();
            return output;
        } finally {
            process.destroyForcibly();
        }
    }

    private String train(String... options) throws Exception {
        try (var occupied = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            Stream<String> node = Stream.of(
                    TRAINING,
                    "-Delastickv.name=n1",
                    "-Delastickv.data-directory=data",
                    "-Delastickv.port=" + occupied.getLocalPort());
            return run(Stream.concat(node, Stream.of(options)).toArray(String[]::new));
        }
    }

    @Test
    void aTrainingRunStartsNoNode() throws Exception {
        assertThat(train("-Djava.io.tmpdir=" + work.resolve("missing")))
                .contains("All beans exist")
                .doesNotContain("Started", "temporary node");
        assertThat(work).isEmptyDirectory();
    }

    @Test
    void aTrainingRunLeavesNothingBehindEvenIfABeanWrites() throws Exception {
        assertThat(train("-Dwrite=true", "-Djava.io.tmpdir=" + work))
                .contains("temporary node", "Tea costs 3", "All beans exist");
        assertThat(work).isEmptyDirectory();
    }

    @Test
    void withoutPropertiesADevelopmentNodeStartsAndExplainsItself() throws Exception {
        Path data = work.toRealPath().resolve(".elastickv/dev");
        assertThat(run("-Dwrite=true")).contains("Tea costs 3", "Started dev", data.toString(), "elastickv.seeds");
        assertThat(data).isNotEmptyDirectory();
    }
}
