package io.elastickv.spring;

/** The names of the classes that are in different packages in Spring Boot 3 and 4. */
final class BootClasses {
    static final String CACHE_3 = "org.springframework.boot.autoconfigure.cache.CacheAutoConfiguration";
    static final String CACHE_4 = "org.springframework.boot.cache.autoconfigure.CacheAutoConfiguration";
    static final String JCACHE_MANAGER_CUSTOMIZER_3 =
            "org.springframework.boot.autoconfigure.cache.JCacheManagerCustomizer";
    static final String JCACHE_MANAGER_CUSTOMIZER_4 =
            "org.springframework.boot.cache.autoconfigure.JCacheManagerCustomizer";
    static final String JCACHE_PROPERTIES_CUSTOMIZER_3 =
            "org.springframework.boot.autoconfigure.cache.JCachePropertiesCustomizer";
    static final String JCACHE_PROPERTIES_CUSTOMIZER_4 =
            "org.springframework.boot.cache.autoconfigure.JCachePropertiesCustomizer";
    static final String SESSION_3 = "org.springframework.boot.autoconfigure.session.SessionAutoConfiguration";
    static final String SESSION_4 = "org.springframework.boot.session.autoconfigure.SessionAutoConfiguration";

    private BootClasses() {}
}
