package io.elastickv.embedded.internal.storage.engine;

import io.elastickv.embedded.internal.common.Environment;
import java.util.concurrent.atomic.AtomicReference;
import java.util.logging.Filter;
import java.util.logging.Logger;
import net.openhft.chronicle.core.io.BackgroundResourceReleaser;
import net.openhft.chronicle.core.shutdown.PriorityHook;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Initializes Chronicle's JVM-wide state without leaving threads or shutdown hooks that refer to the application's
 * class loader. An application server can therefore unload an application that has used Elastickv.
 */
final class ChronicleStart {

    private static final org.slf4j.Logger LOG = LoggerFactory.getLogger(ChronicleStart.class);

    /** The class that warns, when it is initialized, that some JDK internals are inaccessible. */
    private static final String CLEANER_CLASS =
            "net.openhft.chronicle.core.internal.cleaner.ReflectionBasedByteBufferCleanerService";

    private static final String RELEASER_PROPERTY = "background.releaser";

    private ChronicleStart() {}

    /** Initializes Chronicle. Must be called once, before the first Chronicle Map is created. */
    static void start() {
        System.setProperty("chronicle.announcer.disable", "true");
        System.setProperty("chronicle.analytics.disable", "true");
        // Elastickv does not need the JDK internals that the cleaner warns about. The warning is suppressed only during
        // the initialization, so that the application's logging stays as it was.
        Logger cleanerLog = Logger.getLogger(CLEANER_CLASS);
        Filter before = cleanerLog.getFilter();
        cleanerLog.setFilter(message -> false);
        try {
            ChronicleClasses.define();
            startAffinity();
            startReleaserWithoutThread();
            startCleaner();
        } finally {
            cleanerLog.setFilter(before);
        }
    }

    private static void startCleaner() {
        try {
            Class.forName(CLEANER_CLASS);
        } catch (ClassNotFoundException e) {
            // The application uses another version of Chronicle, which cannot give this warning.
        }
    }

    /**
     * Initializes the thread affinity library without leaking the application's class loader. The library runs an
     * external program, and the JDK starts a thread that waits for the program. That thread inherits the context class
     * loader and lives for another minute. This method therefore makes the system class loader the context class loader
     * during the initialization.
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
     * Runs the first use of Chronicle on a temporary thread and waits for the thread to end. The libraries that
     * Chronicle uses attach objects to the current thread, and a long-lived thread would retain those objects. An
     * exception or error from {@code firstUse} is rethrown on the calling thread.
     */
    static void runOnTemporaryThread(Runnable firstUse) {
        AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
        Thread thread = new Thread(firstUse, "elastickv-chronicle-start");
        thread.setDaemon(true);
        thread.setContextClassLoader(ChronicleStart.class.getClassLoader());
        thread.setUncaughtExceptionHandler((failed, e) -> failure.set(e));
        thread.start();
        Environment.joinUninterruptibly(thread, Long.MAX_VALUE);
        if (failure.get() instanceof RuntimeException e) {
            throw e;
        }
        if (failure.get() instanceof Error e) {
            throw e;
        }
    }

    /**
     * Disables Chronicle's background releaser, so that the thread that closes a map also frees the map's memory. By
     * default, Chronicle frees memory on a background thread and in a shutdown hook. The thread and the hook would
     * remain until the JVM exits.
     *
     * <p>If other code in the JVM has already started Chronicle's thread for freeing memory, that thread keeps running.
     */
    private static void startReleaserWithoutThread() {
        boolean first = PriorityHook.getRegisteredHook() == null;
        String before = System.getProperty(RELEASER_PROPERTY);
        System.setProperty(RELEASER_PROPERTY, "false");
        try {
            BackgroundResourceReleaser.releasePendingResources(); // Initializes the class, which reads the property.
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
