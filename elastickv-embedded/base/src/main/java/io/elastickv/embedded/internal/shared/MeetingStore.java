package io.elastickv.embedded.internal.shared;

import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The internal counterpart of the public interface {@code MeetingPlace}, with the same contract. The lower modules
 * cannot use the public interface, because that interface is in the top module.
 */
public interface MeetingStore {
    /** A record with the version by which the store recognizes it. */
    record Entry(String text, String version) {}

    /** A public meeting place that only wraps a built-in store. */
    interface Holder {
        MeetingStore store();
    }

    Optional<Entry> read(String name) throws IOException;

    boolean compareAndSet(String name, @Nullable Entry expected, String text) throws IOException;

    /**
     * Does the same as {@link #compareAndSet}, and returns the new entry, which the next replacement can expect. The
     * result is empty if the caller must read the record again. The write may have taken effect even then.
     */
    default Optional<Entry> replace(String name, @Nullable Entry expected, String text) throws IOException {
        return compareAndSet(name, expected, text)
                ? read(name).filter(entry -> entry.text().equals(text))
                : Optional.empty();
    }

    void writeStream(String name, InputStream data, long length) throws IOException;

    /**
     * Opens a stream. If the store has answered that the stream or a part of it does not exist, this method or the
     * result throws {@link java.nio.file.NoSuchFileException}.
     */
    InputStream readStream(String name) throws IOException;

    List<String> streams() throws IOException;

    /** Returns the {@link #streams}, except for those that the store knows to lack a part without reading them. */
    default List<String> wholeStreams() throws IOException {
        return streams();
    }

    void deleteStream(String name) throws IOException;

    /**
     * Reserves what a running node needs, such as a connection, without blocking. The node closes the result once. All
     * other methods also work without a reservation.
     */
    default AutoCloseable reserve() {
        return () -> {};
    }

    /**
     * Returns the observed reason why calls currently hang or fail, and the remedy, without a final period. Anyone may
     * see the text. This method does not block.
     */
    default Optional<String> trouble() {
        return Optional.empty();
    }

    /** Returns a description that anyone may see. */
    default String describe() {
        return toString();
    }

    /** Returns whether each request costs money, so that the node should send few and large requests. */
    default boolean billsRequests() {
        return false;
    }
}
