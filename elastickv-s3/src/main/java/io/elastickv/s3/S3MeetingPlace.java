package io.elastickv.s3;

import io.elastickv.embedded.MeetingPlace;
import io.elastickv.embedded.internal.shared.MeetingStore;
import io.elastickv.embedded.internal.shared.Placeholders;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.services.s3.S3Client;

/**
 * A meeting place in a bucket of Amazon S3, or of a compatible object store that supports conditional writes. Before it
 * first writes a record, each instance of this class verifies that the server enforces the conditions.
 *
 * <p>A request for a record may take 10 seconds, and a request for a part of a stream may take two minutes, including
 * the client's retries. This class is thread-safe. Close the meeting place after the node, because a node writes to its
 * meeting place while it stops.
 */
public final class S3MeetingPlace implements MeetingPlace, AutoCloseable, MeetingStore.Holder {

    /** Also admits the names of old buckets, and the ARNs of access points. */
    private static final Pattern BUCKET = Pattern.compile("[\\w.-]{3,255}|arn:[\\w.:/-]+");

    private static final Pattern OUTER_SLASHES = Pattern.compile("^/+|/+$");

    private final S3Client client;
    private final boolean ownsClient;
    private final S3Store store;

    private S3MeetingPlace(S3Client client, boolean ownsClient, String bucket, String folder) {
        this.client = client;
        this.ownsClient = ownsClient;
        this.store = new S3Store(client, bucket, folder);
    }

    /**
     * Returns a meeting place that uses the application's client. This method sends no request. For a server other than
     * Amazon S3, the client may need {@code forcePathStyle(true)} and
     * {@code requestChecksumCalculation(WHEN_REQUIRED)}.
     *
     * @param client the client, which {@link #close} leaves open
     * @param bucket the name of an existing bucket
     * @param prefix the folder in the bucket, which no other cluster may use; may be empty
     * @return the meeting place
     * @throws IllegalArgumentException if the bucket's name is invalid, or the prefix has an unresolved placeholder
     */
    public static S3MeetingPlace of(S3Client client, String bucket, String prefix) {
        return new S3MeetingPlace(Objects.requireNonNull(client, "client"), false, checkBucket(bucket), folder(prefix));
    }

    /**
     * Returns a meeting place with its own client, which finds its credentials and its region in the AWS SDK's default
     * places. The environment variable {@code AWS_ENDPOINT_URL_S3} or {@code AWS_ENDPOINT_URL} selects another server,
     * which is then addressed in path style. The system properties {@code aws.endpointUrlS3} and
     * {@code aws.endpointUrl} have the same effect.
     *
     * @param location a URI of the form {@code s3://bucket/prefix}
     * @return the meeting place
     * @throws IllegalArgumentException if the URI or the endpoint has the wrong form
     * @throws IllegalStateException if the client cannot be created, for example because no region is configured
     */
    public static S3MeetingPlace of(URI location) {
        String bucket = location.getAuthority();
        if (!"s3".equalsIgnoreCase(location.getScheme())
                || bucket == null
                || location.getQuery() != null
                || location.getFragment() != null) {
            throw new IllegalArgumentException("meetingPlace: write the location in the form s3://bucket/prefix.");
        }
        checkBucket(bucket);
        String folder = folder(location.getPath());
        return new S3MeetingPlace(DefaultClient.create(), true, bucket, folder);
    }

    private static String checkBucket(String bucket) {
        if (!BUCKET.matcher(Objects.requireNonNull(bucket, "bucket")).matches()) {
            throw new IllegalArgumentException("meetingPlace: the bucket's name is invalid. Give only the name, without"
                    + " credentials, a port or a path.");
        }
        return bucket;
    }

    private static String folder(String prefix) {
        if (Placeholders.occursIn(Objects.requireNonNull(prefix, "prefix"))) {
            throw new IllegalArgumentException("meetingPlace: the prefix contains an unresolved placeholder. Define the"
                    + " variable, or write the prefix without it.");
        }
        String path = OUTER_SLASHES.matcher(prefix).replaceAll("");
        return path.isEmpty() ? "" : path + "/";
    }

    @Override
    public Optional<Entry> read(String name) throws IOException {
        return store.read(name).map(found -> new Entry(found.text(), found.version()));
    }

    @Override
    public boolean compareAndSet(String name, @Nullable Entry expected, String text) throws IOException {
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

    /**
     * Returns the node's view of this meeting place. This method is not part of the public API.
     *
     * @hidden
     */
    @Override
    @SuppressWarnings("InvalidBlockTag") // Javadoc allows this tag on a method, but Error Prone does not.
    public MeetingStore store() {
        return store;
    }

    /** Closes the client if {@link #of(URI)} created the client. */
    @Override
    public void close() {
        if (ownsClient) {
            client.close();
        }
    }

    /** Returns the location, in the form {@code s3://bucket/prefix/}. */
    @Override
    public String toString() {
        return store.toString();
    }
}
