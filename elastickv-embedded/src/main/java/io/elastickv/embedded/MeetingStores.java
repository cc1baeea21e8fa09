package io.elastickv.embedded;

import io.elastickv.embedded.internal.shared.MeetingStore;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Converts between the public {@link MeetingPlace} and the internal {@link MeetingStore}. */
final class MeetingStores {
    /** The custom meeting place in which this thread is reading a record. */
    private static final ThreadLocal<Custom> READER = new ThreadLocal<>();

    private MeetingStores() {}

    static MeetingStore of(MeetingPlace place) {
        // A proxy, as in Spring AOP, has all interfaces of its target, and must not be bypassed.
        return place instanceof MeetingStore.Holder builtIn && !Proxy.isProxyClass(place.getClass())
                ? builtIn.store()
                : new Custom(place);
    }

    record BuiltIn(MeetingStore store) implements MeetingPlace, MeetingStore.Holder {
        @Override
        public Optional<MeetingPlace.Entry> read(String name) throws IOException {
            Custom wrapper = READER.get();
            if (wrapper != null) {
                wrapper.onDelegation(store);
            }
            return store.read(name).map(found -> new MeetingPlace.Entry(found.text(), found.version()));
        }

        @Override
        public boolean compareAndSet(String name, MeetingPlace.@Nullable Entry expected, String text)
                throws IOException {
            return store.compareAndSet(
                    name, expected == null ? null : new MeetingStore.Entry(expected.text(), expected.version()), text);
        }

        @Override
        public void writeStream(String name, InputStream data, long length) throws IOException {
            store.writeStream(name, data, length);
        }

        @Override
        public InputStream readStream(String name) throws IOException {
            return store.readStream(name);
        }

        @Override
        public List<String> streams() throws IOException {
            return store.streams();
        }

        @Override
        public void deleteStream(String name) throws IOException {
            store.deleteStream(name);
        }

        @Override
        public String toString() {
            return store.toString();
        }
    }

    /**
     * The application's implementation. A wrapper around a built-in meeting place cannot pass a reservation on, so the
     * wrapped store is reserved when a read reaches it.
     */
    private static final class Custom implements MeetingStore {
        private final MeetingPlace place;

        // Both fields are guarded by this object.
        private int nodes;
        private @Nullable AutoCloseable wrappedReservation;

        Custom(MeetingPlace place) {
            this.place = place;
        }

        @Override
        public synchronized AutoCloseable reserve() {
            nodes++;
            return this::release;
        }

        synchronized void onDelegation(MeetingStore wrapped) {
            if (nodes > 0 && wrappedReservation == null) {
                wrappedReservation = wrapped.reserve();
            }
        }

        private synchronized void release() throws Exception {
            AutoCloseable reservation = wrappedReservation;
            if (--nodes == 0 && reservation != null) {
                wrappedReservation = null;
                reservation.close();
            }
        }

        @Override
        public Optional<MeetingStore.Entry> read(String name) throws IOException {
            READER.set(this);
            try {
                return place.read(name).map(found -> new MeetingStore.Entry(found.text(), found.version()));
            } finally {
                READER.remove();
            }
        }

        @Override
        public boolean compareAndSet(String name, MeetingStore.@Nullable Entry expected, String text)
                throws IOException {
            return place.compareAndSet(
                    name, expected == null ? null : new MeetingPlace.Entry(expected.text(), expected.version()), text);
        }

        @Override
        public void writeStream(String name, InputStream data, long length) throws IOException {
            place.writeStream(name, data, length);
        }

        @Override
        public InputStream readStream(String name) throws IOException {
            return place.readStream(name);
        }

        @Override
        public List<String> streams() throws IOException {
            return place.streams();
        }

        @Override
        public void deleteStream(String name) throws IOException {
            place.deleteStream(name);
        }

        /** The application's {@code toString} may contain credentials, as that of a record does. */
        @Override
        public String describe() {
            return place.getClass().getName();
        }

        @Override
        public String toString() {
            return place.toString();
        }
    }
}
