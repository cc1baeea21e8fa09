package io.elastickv.shedlock;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.elastickv.api.ElastickvException;
import io.elastickv.api.ElastickvNode;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.StorageEngine;
import java.nio.file.Path;
import java.time.Duration;
import net.javacrumbs.shedlock.core.ClockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.support.LockException;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LockExceptionIT {
    private static final Duration HOUR = Duration.ofHours(1);

    @Test
    void aFailureOfTheStoreIsALockExceptionOnlyForShedLock7(@TempDir Path directory) {
        ElastickvLockProvider provider;
        ElastickvLockProvider forShedLock6;
        SimpleLock plain;
        SimpleLock lingering;
        try (ElastickvNode node = Elastickv.builder()
                .name("a")
                .port(0)
                .shards(1)
                .storage(StorageEngine.HEAP)
                .requestTimeout(Duration.ofSeconds(60))
                .dataDirectory(directory)
                .start()) {
            provider = new ElastickvLockProvider(node, "shedlock", true);
            forShedLock6 = new ElastickvLockProvider(node);
            plain = provider.lock(job("plain", Duration.ZERO)).orElseThrow();
            lingering = provider.lock(job("lingering", HOUR)).orElseThrow();
        }
        assertThatThrownBy(() -> forShedLock6.lock(job("late", Duration.ZERO))).isInstanceOf(ElastickvException.class);
        assertFails(() -> provider.lock(job("late", Duration.ZERO)), "acquire the lock late");
        assertFails(() -> plain.extend(HOUR, Duration.ZERO), "extend the lock plain");
        assertFails(plain::unlock, "release the lock plain");
        assertFails(lingering::unlock, "release the lock lingering");
    }

    private static LockConfiguration job(String name, Duration atLeast) {
        return new LockConfiguration(ClockProvider.now(), name, HOUR, atLeast);
    }

    private static void assertFails(ThrowingCallable call, String action) {
        assertThatThrownBy(call)
                .isInstanceOf(LockException.class)
                .hasMessageContaining(action)
                .hasCauseInstanceOf(ElastickvException.class);
    }
}
