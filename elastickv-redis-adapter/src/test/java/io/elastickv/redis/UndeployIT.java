package io.elastickv.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.elastickv.embedded.FreePorts;
import java.io.File;
import java.lang.ref.WeakReference;
import java.net.MalformedURLException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Imitates an application server, in which an application's class loader must become unreachable after the application
 * stops.
 */
@Timeout(300)
@Tag("extended")
class UndeployIT {

    private static final int TIMES = 10;

    @Test
    void deployingAndClosingManyTimesLeavesNothingBehind(@TempDir Path directory) throws Exception {
        List<WeakReference<ClassLoader>> loaders = new ArrayList<>();
        for (int i = 0; i < TIMES; i++) {
            loaders.add(deploy(directory.resolve("" + i)));
        }
        await().atMost(Duration.ofSeconds(30)).untilAsserted(() -> {
            System.gc();
            // Do not require the last class loader to be collected. The JDK keeps a reference to the most recently
            // compared record class, and thus to its loader (JDK-8078641).
            assertThat(loaders.subList(0, TIMES - 1)).allMatch(loader -> loader.get() == null);
        });
    }

    private static WeakReference<ClassLoader> deploy(Path directory) throws Exception {
        Thread thread = Thread.currentThread();
        ClassLoader ours = thread.getContextClassLoader();
        try (URLClassLoader loader = new URLClassLoader(classPath(), ClassLoader.getPlatformClassLoader())) {
            thread.setContextClassLoader(loader);
            loader.loadClass(Deployment.class.getName())
                    .getMethod("run", int.class, Path.class)
                    .invoke(null, FreePorts.choose(), directory);
            return new WeakReference<>(loader);
        } finally {
            thread.setContextClassLoader(ours);
        }
    }

    private static URL[] classPath() throws MalformedURLException {
        String path = System.getProperty("surefire.test.class.path", System.getProperty("java.class.path"));
        List<URL> urls = new ArrayList<>();
        for (String part : path.split(File.pathSeparator)) {
            urls.add(Path.of(part).toUri().toURL());
        }
        return urls.toArray(URL[]::new);
    }
}
