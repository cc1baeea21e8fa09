package io.elastickv.embedded.internal.simulation.life;

import io.elastickv.embedded.MeetingPlace;
import io.elastickv.embedded.internal.shared.MeetingStore;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A connection that bills its requests, and whose writes return the new version, as Amazon S3 does. */
record BilledStore(MeetingPlace connection) implements MeetingStore {
    @Override
    public boolean billsRequests() {
        return true;
    }

    @Override
    public Optional<Entry> read(String name) throws IOException {
        return connection.read(name).map(found -> new Entry(found.text(), found.version()));
    }

    @Override
    public boolean compareAndSet(String name, @Nullable Entry expected, String text) throws IOException {
        return connection.compareAndSet(
                name, expected == null ? null : new MeetingPlace.Entry(expected.text(), expected.version()), text);
    }

    @Override
    public Optional<Entry> replace(String name, @Nullable Entry expected, String text) throws IOException {
        return compareAndSet(name, expected, text) ? Optional.of(new Entry(text, text)) : Optional.empty();
    }

    @Override
    public void writeStream(String name, InputStream data, long length) throws IOException {
        connection.writeStream(name, data, length);
    }

    @Override
    public InputStream readStream(String name) throws IOException {
        return connection.readStream(name);
    }

    @Override
    public List<String> streams() throws IOException {
        return connection.streams();
    }

    @Override
    public void deleteStream(String name) throws IOException {
        connection.deleteStream(name);
    }
}
