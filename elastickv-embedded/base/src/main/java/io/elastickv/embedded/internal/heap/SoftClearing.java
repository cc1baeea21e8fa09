package io.elastickv.embedded.internal.heap;

import com.sun.management.GarbageCollectionNotificationInfo;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.ref.SoftReference;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import javax.management.ListenerNotFoundException;
import javax.management.Notification;
import javax.management.NotificationEmitter;
import javax.management.NotificationListener;
import javax.management.openmbean.CompositeData;
import org.jspecify.annotations.Nullable;

/**
 * Makes the JVM clear its soft references once. The JVM has no call for that, but clears them before it fails an
 * allocation. This class therefore fills the free heap with arrays that are themselves only softly reachable.
 *
 * <p>A JVM with a GCLocker can fail an allocation without that collection, if native code such as zlib keeps using
 * arrays. This class first provokes young collections, and gives up as soon as native code has delayed one of them.
 */
final class SoftClearing implements NotificationListener {
    private static final int TRIAL_COLLECTIONS = 8;
    private static final int TRIAL_ARRAY_BYTES = 32 << 10;

    /** The arrays are large, so that this thread runs out of room while the application's objects still fit. */
    private static final int ARRAY_BYTES = (int) Math.min(HeapBudget.HEAP_BYTES / 128, 1 << 30) - 64;

    private final AtomicInteger collections = new AtomicInteger();
    private volatile boolean delayed;

    /** Keeps the compiler from removing the allocation. */
    @SuppressWarnings("unused")
    private volatile byte @Nullable [] garbage;

    private SoftClearing() {}

    /**
     * Blocks until the soft references are cleared, or until clearing them has turned out to be unsafe.
     *
     * @param mayHaveLocker whether the collector can have a GCLocker
     */
    static void run(List<GarbageCollectorMXBean> collectors, boolean mayHaveLocker) {
        SoftClearing clearing = new SoftClearing();
        List<NotificationEmitter> emitters = collectors.stream()
                .filter(NotificationEmitter.class::isInstance)
                .map(NotificationEmitter.class::cast)
                .toList();
        emitters.forEach(emitter -> emitter.addNotificationListener(clearing, null, null));
        try {
            if (!mayHaveLocker || clearing.passesTrial()) {
                clearing.fill();
            }
        } finally {
            emitters.forEach(clearing::leave);
        }
    }

    private boolean passesTrial() {
        long most = 2 * TRIAL_COLLECTIONS * HeapBudget.HEAP_BYTES / TRIAL_ARRAY_BYTES;
        for (long i = 0; i < most && !delayed; i++) {
            if (collections.get() >= TRIAL_COLLECTIONS) {
                return true;
            }
            garbage = new byte[TRIAL_ARRAY_BYTES];
        }
        return false;
    }

    private void fill() {
        List<SoftReference<byte[]>> arrays = new ArrayList<>();
        // Unlike get(), refersTo() does not keep the array alive.
        while (!delayed && (arrays.isEmpty() || !arrays.get(0).refersTo(null))) {
            arrays.add(new SoftReference<>(new byte[ARRAY_BYTES]));
        }
        arrays.forEach(SoftReference::clear);
    }

    @Override
    public void handleNotification(Notification notification, @Nullable Object handback) {
        if (notification.getType().equals(GarbageCollectionNotificationInfo.GARBAGE_COLLECTION_NOTIFICATION)
                && notification.getUserData() instanceof CompositeData data) {
            if (String.valueOf(data.get("gcCause")).contains("GCLocker")) {
                delayed = true;
            }
            collections.incrementAndGet();
        }
    }

    private void leave(NotificationEmitter emitter) {
        try {
            emitter.removeNotificationListener(this);
        } catch (ListenerNotFoundException e) {
            throw new IllegalStateException("the collector has lost a listener", e);
        }
    }
}
