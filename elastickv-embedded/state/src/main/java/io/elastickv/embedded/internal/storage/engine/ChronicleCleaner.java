package io.elastickv.embedded.internal.storage.engine;

import java.lang.ref.PhantomReference;
import java.lang.ref.ReferenceQueue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import net.openhft.chronicle.hash.impl.util.Cleaner;

/**
 * Replaces Chronicle's {@code CleanerUtils}, which uses internals of the JDK to free a map that nobody has closed. The
 * JDK's public cleaner would leave a thread behind, so this class frees such maps when the next map is created.
 * {@link ChronicleClasses} defines a copy of this class under the name that Chronicle looks up.
 */
public final class ChronicleCleaner extends PhantomReference<Object> implements Cleaner {

    private static final ReferenceQueue<Object> ABANDONED = new ReferenceQueue<>();
    private static final Set<ChronicleCleaner> PENDING = ConcurrentHashMap.newKeySet();

    private final Runnable release;

    private ChronicleCleaner(Object map, Runnable release) {
        super(map, ABANDONED);
        this.release = release;
    }

    /** Returns a cleaner that runs {@code release} once, when it is called or after {@code map} has become garbage. */
    public static Cleaner createCleaner(Object map, Runnable release) {
        while (ABANDONED.poll() instanceof Cleaner abandoned) {
            abandoned.clean();
        }
        ChronicleCleaner cleaner = new ChronicleCleaner(map, release);
        PENDING.add(cleaner);
        return cleaner;
    }

    @Override
    public void clean() {
        if (PENDING.remove(this)) {
            release.run();
        }
    }
}
