package io.elastickv.embedded.internal.lifecycle.disposable;

import io.elastickv.embedded.internal.common.Backoff;
import io.elastickv.embedded.internal.common.Environment;
import io.elastickv.embedded.internal.meeting.JdbcMeetingPlace;
import io.elastickv.embedded.internal.shared.MeetingStore;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** Reads the meeting place for a node that is not running yet, or that stores no data. The methods block. */
public final class RecordLookups {

    /** The name of the cluster's record in the meeting place. */
    public static final String RECORD_NAME = RecordStore.NAME;

    private static final long PATIENCE_NANOS = 30_000_000_000L;
    private static final long CHECK_NANOS = 5_000_000_000L;
    private static final int SECRET_BYTES = 32;

    /** Reads the members' addresses. */
    public interface Addresses {
        List<String> read() throws IOException;
    }

    private RecordLookups() {}

    /**
     * Refuses a database product that cannot be a meeting place. A database that does not answer is accepted, because a
     * node must be able to start while its meeting place is down.
     *
     * @throws IllegalArgumentException if the database product is not supported
     */
    public static void checkSupported(Environment environment, MeetingStore place) {
        if (place instanceof JdbcMeetingPlace database) {
            try {
                RecordStore.standalone(environment, place)
                        .call(database::whyUnsupported, CHECK_NANOS)
                        .ifPresent(reason -> {
                            throw new IllegalArgumentException("meetingPlace: " + reason);
                        });
            } catch (IOException expected) {
                // The running node reports an unavailable meeting place.
            }
        }
    }

    /** Returns a source of the members' addresses. */
    public static Addresses discovery(Environment environment, MeetingStore place) {
        RecordStore records = RecordStore.standalone(environment, place);
        return () -> records.read().members().stream()
                .map(ClusterRecord.Instance::address)
                .toList();
    }

    /** Returns the addresses in the text of a record, including those of instances that wait to enter the cluster. */
    public static List<String> addressesIn(String record) throws IOException {
        return ClusterRecord.parse(record).instances.values().stream()
                .map(ClusterRecord.Instance::address)
                .distinct()
                .toList();
    }

    /** Returns the generated secret in the text of a record. */
    public static Optional<String> secretIn(String record) throws IOException {
        return Optional.of(ClusterRecord.parse(record).secret).filter(secret -> !secret.isEmpty());
    }

    /**
     * Returns the cluster's shared secret, which the first caller generates.
     *
     * @throws IllegalStateException if the meeting place stays unavailable
     */
    public static String sharedSecret(Environment environment, MeetingStore place) {
        String secret = environment.randomHex(SECRET_BYTES);
        try {
            return patiently(environment, place, record -> {
                        if (record.secret.isEmpty()) {
                            record.secret = secret;
                        }
                    })
                    .secret;
        } catch (IOException e) {
            throw new IllegalStateException(
                    "generateSharedSecret: the secret is in the meeting place, which is unavailable: " + e.getMessage(),
                    e);
        }
    }

    /** Changes the record, and waits for a while if the meeting place is unavailable. */
    static ClusterRecord patiently(Environment environment, MeetingStore place, Consumer<ClusterRecord> change)
            throws IOException {
        RecordStore records = RecordStore.standalone(environment, place);
        long deadlineNanos = environment.nanoTime() + PATIENCE_NANOS;
        while (true) {
            try {
                return records.update(change);
            } catch (IOException e) {
                if (e instanceof NewerClusterException || !environment.awaitRetry(Backoff.SLOW, deadlineNanos)) {
                    throw e;
                }
            }
        }
    }
}
