package io.elastickv.embedded.internal.storage.engine;

import io.elastickv.embedded.internal.shared.Uninterruptibly;
import java.util.concurrent.atomic.AtomicReference;
import net.openhft.chronicle.core.io.BackgroundResourceReleaser;
import net.openhft.chronicle.core.shutdown.PriorityHook;
import org.jspecify.annotations.Nullable;

/**
 * Initializes Chronicle's JVM-wide state without leaving threads or shutdown hooks that refer to the application's
 * class loader. An application server can therefore unload an application that has used Elastickv.
 */
final class ChronicleStart {

    private static boolean started;

    private ChronicleStart() {}

    /**
     * Initializes Chronicle, unless that has been done. Must be called before any other use of Chronicle.
     *
     * <p>The build renames these system properties here and in the relocated Chronicle, so an application's own
     * Chronicle does not see them.
     */
    static synchronized void start() {
        if (started) {
            return;
        }
        System.setProperty("chronicle.announcer.disable", "true");
        System.setProperty("chronicle.analytics.disable", "true");
        // The thread that closes a map frees the map's memory. By default, Chronicle would free memory on a background
        // thread and in a shutdown hook, which both remain until the JVM exits.
        System.setProperty("background.releaser", "false");
        // Chronicle creates directories that an in-memory map does not use. It cannot create them below a file.
        System.setProperty("project.build.directory", System.getProperty("java.home") + "/lib/modules");
        ChronicleClasses.define();
        BackgroundResourceReleaser.releasePendingResources(); // Initializes the class, which registers the hook.
        PriorityHook.clear();
        started = true;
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
        Uninterruptibly.join(thread, Long.MAX_VALUE);
        if (failure.get() instanceof RuntimeException e) {
            throw e;
        }
        if (failure.get() instanceof Error e) {
            throw e;
        }
    }
}
