package io.elastickv.spring;

/** The names of the auto-configuration classes that are in different packages in Spring Boot 3 and 4. */
final class BootClasses {
    static final String CACHE_3 = "org.springframework.boot.autoconfigure.cache.CacheAutoConfiguration";
    static final String CACHE_4 = "org.springframework.boot.cache.autoconfigure.CacheAutoConfiguration";
    static final String SESSION_3 = "org.springframework.boot.autoconfigure.session.SessionAutoConfiguration";
    static final String SESSION_4 = "org.springframework.boot.session.autoconfigure.SessionAutoConfiguration";

    private BootClasses() {}
}
