package io.elastickv.s3;

import io.elastickv.embedded.internal.shared.MeetingPlaceInput;
import io.elastickv.embedded.internal.shared.MeetingStore.Entry;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.awscore.AwsRequestOverrideConfiguration;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;
import software.amazon.awssdk.services.s3.model.PutObjectResponse;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** Keeps each record in an object, whose ETag is the record's version. */
final class S3Records {

    /** An attempt ends early enough for a retry on another connection. */
    private static final AwsRequestOverrideConfiguration TIMEOUTS = AwsRequestOverrideConfiguration.builder()
            .apiCallTimeout(Duration.ofSeconds(10))
            .apiCallAttemptTimeout(Duration.ofSeconds(4))
            .build();

    private static final int CONFLICT = 409;
    private static final int PRECONDITION_FAILED = 412;
    private static final int NOT_IMPLEMENTED = 501;

    private static final String PROBE_TEXT = "Elastickv uses this object to verify conditional writes.\n";
    private static final String WRONG_ETAG = "\"00000000000000000000000000000000\"";
    private static final int PROBE_ATTEMPTS = 10;

    private final S3Client client;
    private final String bucket;
    private final String folder;
    private volatile boolean verified;

    S3Records(S3Client client, String bucket, String folder) {
        this.client = client;
        this.bucket = bucket;
        this.folder = folder;
    }

    Optional<Entry> read(String name) {
        return get(key(name));
    }

    /** Returns the response, or an empty optional if the record was not as expected. */
    Optional<PutObjectResponse> compareAndSet(String name, @Nullable Entry expected, String text) throws IOException {
        if (!verified) {
            verifyConditions();
            verified = true;
        }
        return put(key(name), expected == null ? null : expected.version(), text);
    }

    private String key(String name) {
        return folder + "records/" + name;
    }

    /**
     * Some servers ignore the conditions, and would let two clusters form. All instances use the same object for this
     * check and never delete the object, so that a killed instance leaves nothing behind.
     */
    private void verifyConditions() throws IOException {
        String probe = folder + "conditional-write-check";
        boolean created = put(probe, null, PROBE_TEXT).isPresent();
        if (created && put(probe, null, PROBE_TEXT).isPresent()) {
            throw unsupported("ignores If-None-Match", null);
        }
        if (put(probe, WRONG_ETAG, PROBE_TEXT).isPresent()) {
            throw unsupported("ignores If-Match", null);
        }
        // The check of another instance can cause a conflict, or change the ETag of an encrypted object.
        for (int attempt = 0; attempt < PROBE_ATTEMPTS; attempt++) {
            if (put(probe, get(probe).map(Entry::version).orElse(null), PROBE_TEXT)
                    .isPresent()) {
                return;
            }
        }
        throw unsupported("rejects If-Match with the current ETag", null);
    }

    private IOException unsupported(String behavior, @Nullable Exception cause) {
        return new IOException(
                "The server of the bucket " + bucket + " " + behavior + ", but a meeting place needs conditional"
                        + " writes. Upgrade the server, or use a database or a directory as the meeting place.",
                cause);
    }

    private Optional<Entry> get(String key) {
        try {
            // With a transformer, the timeouts and the retries also cover the response's body.
            return Optional.of(client.getObject(
                    request -> request.bucket(bucket).key(key).overrideConfiguration(TIMEOUTS), (response, body) -> {
                        if (response.contentLength() > MeetingPlaceInput.MAX_TEXT_LENGTH) {
                            body.abort();
                            // No node has written this object, so it counts as a damaged record.
                            return new Entry("", response.eTag());
                        }
                        byte[] text = new ObjectStream(body, response.contentLength()).readAllBytes();
                        return new Entry(new String(text, StandardCharsets.US_ASCII), response.eTag());
                    }));
        } catch (NoSuchKeyException e) {
            return Optional.empty();
        }
    }

    /** Writes an object if it has the given ETag or, for null, if the object does not exist. */
    private Optional<PutObjectResponse> put(String key, @Nullable String eTag, String text) throws IOException {
        PutObjectRequest.Builder request =
                PutObjectRequest.builder().bucket(bucket).key(key).overrideConfiguration(TIMEOUTS);
        if (eTag == null) {
            request.ifNoneMatch("*");
        } else {
            request.ifMatch(eTag);
        }
        try {
            return Optional.of(client.putObject(request.build(), RequestBody.fromString(text)));
        } catch (S3Exception e) {
            // Amazon S3 answers If-Match with 404 if the object is missing. A missing bucket has another error code.
            if (e.statusCode() == PRECONDITION_FAILED
                    || e.statusCode() == CONFLICT
                    || e instanceof NoSuchKeyException) {
                return Optional.empty();
            }
            if (e.statusCode() == NOT_IMPLEMENTED) {
                throw unsupported("does not implement the request", e);
            }
            throw e;
        }
    }
}
