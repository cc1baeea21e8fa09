package io.elastickv.jcache;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import org.junit.jupiter.api.Test;

class DefaultClassLoaderTest {
    private static final ClassLoader LIBRARY = ElastickvCachingProvider.class.getClassLoader();

    private static ElastickvCachingProvider providerCreatedIn(ClassLoader context) {
        Thread thread = Thread.currentThread();
        ClassLoader previous = thread.getContextClassLoader();
        thread.setContextClassLoader(context);
        try {
            return new ElastickvCachingProvider();
        } finally {
            thread.setContextClassLoader(previous);
        }
    }

    @Test
    void aRestartedApplicationGetsItsOwnClassLoader() throws IOException {
        try (var restarted = new URLClassLoader(new URL[0], LIBRARY)) {
            assertThat(providerCreatedIn(restarted).getDefaultClassLoader()).isSameAs(restarted);
        }
    }

    @Test
    void aContextClassLoaderThatCannotSeeTheLibraryIsIgnored() {
        assertThat(providerCreatedIn(ClassLoader.getPlatformClassLoader()).getDefaultClassLoader())
                .isSameAs(LIBRARY);
        assertThat(providerCreatedIn(null).getDefaultClassLoader()).isSameAs(LIBRARY);
    }
}
