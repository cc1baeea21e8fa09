package io.elastickv.embedded;

import io.elastickv.embedded.internal.shared.MeetingStore;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Converts between the public {@link MeetingPlace} and the internal {@link MeetingStore}. */
final class MeetingStores {
    private MeetingStores() {}

    static MeetingStore of(MeetingPlace place) {
        return place instanceof MeetingStore.Holder builtIn ? builtIn.store() : new Custom(place);
    }

    record BuiltIn(MeetingStore store) implements MeetingPlace, MeetingStore.Holder {
        @Override
        public Optional<MeetingPlace.Entry> read(String name) throws IOException {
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

    private record Custom(MeetingPlace place) implements MeetingStore {
        @Override
        public Optional<MeetingStore.Entry> read(String name) throws IOException {
            return place.read(name).map(found -> new MeetingStore.Entry(found.text(), found.version()));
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

        @Override
        public String toString() {
            return place.toString();
        }
    }
}
