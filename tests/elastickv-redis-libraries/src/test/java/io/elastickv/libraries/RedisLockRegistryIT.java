package io.elastickv.libraries;

import static io.elastickv.libraries.RedisCluster.NODES;
import static io.elastickv.libraries.RedisCluster.concurrently;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.Lock;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.data.redis.core.ValueOperations;
import org.springframework.data.redis.listener.RedisMessageListenerContainer;
import org.springframework.integration.redis.util.RedisLockRegistry;
import org.springframework.integration.redis.util.RedisLockRegistry.RedisLockType;
import org.springframework.test.util.ReflectionTestUtils;

/** Tests Spring Integration's {@link RedisLockRegistry}, with one registry on each node. */
@ExtendWith(RedisCluster.Shared.class)
final class RedisLockRegistryIT {

    @ParameterizedTest
    @EnumSource(RedisLockType.class)
    void aLockProtectsACounter(RedisLockType type, RedisCluster cluster) throws Exception {
        String counter = "counter:" + type;
        List<RedisLockRegistry> registries = new ArrayList<>();
        List<ValueOperations<String, String>> values = new ArrayList<>();
        for (int node = 0; node < NODES; node++) {
            RedisLockRegistry registry = new RedisLockRegistry(cluster.connections(node), "locks:" + type);
            registry.setRedisLockType(type);
            if (type == RedisLockType.PUB_SUB_LOCK) {
                allowSlowSubscription(registry, cluster.connections(node));
            }
            registries.add(registry);
            values.add(new StringRedisTemplate(cluster.connections(node)).opsForValue());
        }
        values.get(0).set(counter, "0");
        try {
            Lock held = registries.get(0).obtain("counter");
            assertThat(held.tryLock()).isTrue();
            assertThat(registries.get(1).obtain("counter").tryLock()).isFalse();
            held.unlock();

            concurrently(45, node -> {
                Lock lock = registries.get(node).obtain("counter");
                lock.lock();
                try {
                    int value = Integer.parseInt(values.get(node).get(counter));
                    values.get(node).set(counter, Integer.toString(value + 1));
                    return value;
                } finally {
                    lock.unlock();
                }
            });

            assertThat(values.get(1).get(counter)).isEqualTo("45");
        } finally {
            registries.forEach(RedisLockRegistry::destroy);
        }
    }

    /**
     * Raises Spring's limit of two seconds for subscribing to Redis, which an overloaded machine can exceed. The
     * registry has no setting for this limit, so this method creates the registry's private listener container early.
     */
    private static void allowSlowSubscription(RedisLockRegistry registry, RedisConnectionFactory connections) {
        ReflectionTestUtils.invokeMethod(registry, "setupUnlockMessageListener", connections);
        var container =
                (RedisMessageListenerContainer) ReflectionTestUtils.getField(registry, "redisMessageListenerContainer");
        container.setMaxSubscriptionRegistrationWaitingTime(RedisCluster.PATIENCE.toMillis());
        container.afterPropertiesSet();
    }
}
