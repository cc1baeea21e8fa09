package io.elastickv.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.ElastickvNode;
import io.elastickv.redis.RedisAdapter;
import io.micrometer.observation.ObservationRegistry;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;

class RedisAutoConfigurationIT {
    private static ElastickvNode node;

    private final ApplicationContextRunner application = Applications.on(node, new ApplicationContextRunner());
    private final ApplicationContextRunner enabled =
            application.withPropertyValues("elastickv.redis.enabled=true", "elastickv.redis.port=0");

    @BeforeAll
    static void start(@TempDir Path directory) {
        node = Applications.startNode(directory);
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    private static String send(ApplicationContext context, String... commands) throws IOException {
        try (Socket socket = new Socket()) {
            socket.connect(context.getBean(RedisAdapter.class).address());
            socket.setSoTimeout(60_000);
            socket.getOutputStream().write((String.join("\r\n", commands) + "\r\nQUIT\r\n").getBytes(UTF_8));
            return new String(socket.getInputStream().readAllBytes(), UTF_8);
        }
    }

    @Test
    void theDependencyAloneOpensNoPort() {
        application.run(context -> assertThat(context).doesNotHaveBean(RedisAdapter.class));
    }

    @Test
    void thePortLooksLikeOneServerAndServesAllTypesOnAnObservedNode() {
        enabled.withPropertyValues("elastickv.observe-calls=true")
                .withBean(ObservationRegistry.class, ObservationRegistry::create)
                .run(context -> assertThat(send(context, "INFO server", "HSET h f stored", "HGET h f"))
                        .contains("redis_mode:standalone", "\r\nstored\r\n"));
    }

    @Test
    void thePropertiesReachTheAdapter() {
        enabled.withPropertyValues(
                        "elastickv.redis.mode=cluster",
                        "elastickv.redis.password=word",
                        "elastickv.redis.advertised-port=1234",
                        "elastickv.redis.maxmemory-policy=volatile-ttl")
                .run(context -> assertThat(send(
                                context,
                                "GET a",
                                "AUTH word",
                                "INFO server",
                                "CLUSTER SLOTS",
                                "CONFIG GET maxmemory-policy"))
                        .contains("-NOAUTH", "redis_mode:cluster", ":1234\r\n", "volatile-ttl"));
    }

    @Test
    void aMistakeFailsTheStartAndNamesTheRemedy() {
        enabled.withClassLoader(new FilteredClassLoader("io.elastickv.redis"))
                .run(context -> assertThat(context).getFailure().hasMessageContaining("elastickv-redis-adapter"));
        enabled.withPropertyValues("elastickv.redis.password=${UNSET}")
                .run(context ->
                        assertThat(context).getFailure().hasMessageContainingAll("elastickv.redis.*", "placeholder"));
    }
}
