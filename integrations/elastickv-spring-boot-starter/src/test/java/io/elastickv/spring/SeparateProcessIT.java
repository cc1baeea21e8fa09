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
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.LifecycleProcessor;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;

/**
 * Tests the kinds of application start that need a separate JVM. These starts halt the JVM or write to the working
 * directory. A single separate JVM runs the application three times, and the last run halts that JVM.
 */
class SeparateProcessIT {
    private static final String NEXT_RUN = "The next run starts.";

    @EnableCaching
    static class Application {
        @Bean
        DistributedMap<String, String> prices(ElastickvNode node, Environment environment) {
            var prices = node.map("prices", Codecs.utf8(), Codecs.utf8());
            if (environment.containsProperty("write")) {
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

        public static void main(String[] nodeProperties) {
            var application = new WebApplicationContextRunner()
                    .withUserConfiguration(Application.class)
                    .withConfiguration(Applications.autoConfigurations())
                    .withPropertyValues("elastickv.storage=heap", "elastickv.shards=1")
                    .withPropertyValues(
                            "spring.main.cloud-platform=none", "elastickv.cache.caches.products.near.enabled=true");
            var neverHalting = application.withBean("lifecycleProcessor", IdleLifecycle.class);

            start(neverHalting.withPropertyValues("write=true"));
            System.setProperty("spring.context.exit", "onRefresh");
            start(neverHalting.withPropertyValues(nodeProperties));
            start(application.withPropertyValues(nodeProperties).withPropertyValues("write=true"));
        }

        private static void start(WebApplicationContextRunner application) {
            System.out.println(NEXT_RUN);
            application.run(context -> System.out.println(
                    "Started " + context.getBean(ElastickvNode.class).name()));
        }
    }

    /** Replaces the part of Spring that halts the JVM after a training run. */
    static class IdleLifecycle implements LifecycleProcessor {
        @Override
        public void onRefresh() {}

        @Override
        public void onClose() {}

        @Override
        public void start() {}

        @Override
        public void stop() {}

        @Override
        public boolean isRunning() {
            return false;
        }
    }

    @TempDir
    static Path work;

    @TempDir
    static Path temporaryFiles;

    @TempDir
    static Path logs;

    /** The output of each run, starting at index 1. */
    private static String[] outputs;

    @BeforeAll
    static void runTheApplication() throws Exception {
        try (var occupied = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            outputs = run(
                            "elastickv.name=n1",
                            "elastickv.data-directory=data",
                            "elastickv.port=" + occupied.getLocalPort())
                    .split(NEXT_RUN);
        }
    }

    private static String run(String... nodeProperties) throws Exception {
        String classPath = Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
                .map(entry -> Path.of(entry).toAbsolutePath().toString())
                .collect(Collectors.joining(File.pathSeparator));
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-Xmx256m",
                "-Djava.io.tmpdir=" + temporaryFiles,
                "-cp",
                classPath,
                Application.class.getName()));
        command.addAll(List.of(nodeProperties));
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

    @Test
    void withoutPropertiesADevelopmentNodeStartsAndExplainsItself() throws Exception {
        Path data = work.toRealPath().resolve(".elastickv/dev");
        assertThat(outputs[1]).contains("Tea costs 3", "Started dev", data.toString(), "elastickv.seeds");
        assertThat(data).isNotEmptyDirectory();
    }

    @Test
    void aTrainingRunStartsNoNode() {
        assertThat(outputs[2]).contains("All beans exist").doesNotContain("temporary node");
        assertThat(work.resolve("data")).doesNotExist();
    }

    @Test
    void aTrainingRunLeavesNothingBehindEvenIfABeanWrites() {
        assertThat(outputs[3])
                .contains("temporary node", "Tea costs 3", "All beans exist")
                .doesNotContain("Started n1");
        assertThat(work.toFile().list()).containsExactly(".elastickv");
        assertThat(temporaryFiles).isEmptyDirectory();
    }
}
