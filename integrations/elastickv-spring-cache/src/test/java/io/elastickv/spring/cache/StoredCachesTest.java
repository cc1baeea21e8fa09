package io.elastickv.spring.cache;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.ClusterAdmin;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.UnavailableException;
import io.elastickv.embedded.internal.shared.CacheRoom;
import java.lang.reflect.Proxy;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.boot.standin.Actuator;
import org.springframework.cache.CacheManager;
import org.springframework.cache.support.CompositeCacheManager;

/** Counts the listings, because each of them waits five seconds in an outage. */
class StoredCachesTest {
    private boolean available;
    private int listings;

    private final CacheRoom room = new CacheRoom() {
        @Override
        public List<String> storedCaches() {
            listings++;
            checkAvailable();
            return List.of("spring.cache.prices");
        }
    };

    private final CacheManager manager = new ElastickvCacheManager(node(), CacheSettings.defaults());

    private ElastickvNode node() {
        ClassLoader loader = getClass().getClassLoader();
        Object admin = Proxy.newProxyInstance(
                loader, new Class<?>[] {ClusterAdmin.class, CacheRoom.Provider.class}, (self, method, args) -> room);
        return (ElastickvNode)
                Proxy.newProxyInstance(loader, new Class<?>[] {ElastickvNode.class}, (self, method, args) -> {
                    if (method.getName().equals("awaitReady")) {
                        checkAvailable();
                    }
                    return admin;
                });
    }

    private void checkAvailable() {
        if (!available) {
            throw new UnavailableException("no leader");
        }
    }

    @Test
    void springBootReportsWithoutWaitingForANodeThatIsNotReady() {
        assertThat(new Actuator(manager).caches()).isEmpty();
        assertThat(new Actuator(new CompositeCacheManager(manager)).caches()).isEmpty();
        assertThat(listings).isZero();

        available = true;
        assertThat(new Actuator(manager).caches()).containsExactly("prices");
    }

    @Test
    void theActuatorWaitsBeforeItClearsTheCaches() {
        new Actuator(manager).clearCaches();
        assertThat(listings).isOne();
    }

    @Test
    void anApplicationWaitsOncePerOutage() {
        manager.getCacheNames();
        manager.getCacheNames();
        assertThat(listings).isOne();

        available = true;
        assertThat(manager.getCacheNames()).containsExactly("prices");
        available = false;
        assertThat(manager.getCacheNames()).containsExactly("prices");
        assertThat(manager.getCacheNames()).containsExactly("prices");
        assertThat(listings).isEqualTo(3);
    }
}
