package io.elastickv.embedded.internal.storage.engine;

import java.util.concurrent.atomic.AtomicReference;
import java.util.logging.Level;
import java.util.logging.Logger;
import net.openhft.chronicle.core.io.BackgroundResourceReleaser;
import net.openhft.chronicle.core.shutdown.PriorityHook;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Starts what Chronicle has for the whole JVM, in a way that leaves nothing behind: an application server can drop the
 * application that used it.
 */
final class ChronicleStart {

    private static final org.slf4j.Logger LOG = LoggerFactory.getLogger(ChronicleStart.class);

    /** Warns that it cannot use internals of the JDK that nothing here needs. Held, or the level would be forgotten. */
    private static final Logger CLEANER_LOG =
            Logger.getLogger("net.openhft.chronicle.core.internal.cleaner.ReflectionBasedByteBufferCleanerService");

    private static final String RELEASER_PROPERTY = "background.releaser";

    private ChronicleStart() {}

    /** To be called once, before the first map. */
    static void start() {
        System.setProperty("chronicle.announcer.disable", "true");
        System.setProperty("chronicle.analytics.disable", "true");
        CLEANER_LOG.setLevel(Level.SEVERE);
        ChronicleClasses.define();
        startAffinity();
        startReleaserWithoutThread();
    }

    /**
     * It runs a program. The JDK's thread that waits for its end stays for a minute, with its parent's class loader.
     */
    private static void startAffinity() {
        Thread thread = Thread.currentThread();
        ClassLoader loader = thread.getContextClassLoader();
        thread.setContextClassLoader(ClassLoader.getSystemClassLoader());
        try {
            Class.forName("net.openhft.affinity.Affinity");
        } catch (ClassNotFoundException | LinkageError e) {
            LOG.debug("the thread affinity library is not available; Chronicle runs without it", e);
        } finally {
            thread.setContextClassLoader(loader);
        }
    }

    /**
     * Runs the first use of Chronicle on a thread that ends with it, since libraries below it leave objects with the
     * thread.
     */
    static void onThreadOfItsOwn(Runnable firstUse) {
        AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
        Thread thread = new Thread(firstUse, "elastickv-chronicle-start");
        thread.setDaemon(true);
        thread.setContextClassLoader(ChronicleStart.class.getClassLoader());
        thread.setUncaughtExceptionHandler((failed, e) -> failure.set(e));
        thread.start();
        boolean interrupted = false;
        while (thread.isAlive()) {
            try {
                thread.join();
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
        if (failure.get() instanceof RuntimeException e) {
            throw e;
        }
        if (failure.get() instanceof Error e) {
            throw e;
        }
    }

    /**
     * By default Chronicle frees memory on a thread, and at the JVM's end in a hook, that stay for good. Now who closes
     * a map frees its memory. A releaser that somebody else has started stays as it is.
     */
    private static void startReleaserWithoutThread() {
        boolean first = PriorityHook.getRegisteredHook() == null;
        String before = System.getProperty(RELEASER_PROPERTY);
        System.setProperty(RELEASER_PROPERTY, "false");
        try {
            BackgroundResourceReleaser.releasePendingResources(); // the class reads the property when it is initialised
        } finally {
            if (before == null) {
                System.clearProperty(RELEASER_PROPERTY);
            } else {
                System.setProperty(RELEASER_PROPERTY, before);
            }
        }
        if (first) {
            PriorityHook.clear();
        }
    }
}
