package org.springframework.boot.standin;

import java.util.Collection;
import org.springframework.cache.CacheManager;

/** Asks for the names of caches from a package of Spring Boot, which is no dependency of this module. */
public record Actuator(CacheManager manager) {
    public Collection<String> caches() {
        return manager.getCacheNames();
    }

    public Collection<String> clearCaches() {
        return caches();
    }
}
