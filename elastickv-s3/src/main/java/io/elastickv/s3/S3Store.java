package io.elastickv.s3;

import io.elastickv.embedded.internal.shared.MeetingPlaceInput;
import io.elastickv.embedded.internal.shared.MeetingStore;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.http.HttpStatusCode;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.PutObjectResponse;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** The operations of an {@link S3MeetingPlace}, including those that only a node uses. Thread-safe. */
final class S3Store implements MeetingStore {
    private final String location;
    private final S3Records records;
    private final S3Streams streams;

    S3Store(S3Client client, String bucket, String folder) {
        this.location = "s3://" + bucket + "/" + folder;
        this.records = new S3Records(client, bucket, folder);
        this.streams = new S3Streams(client, bucket, folder + "streams/");
    }

    @Override
    public Optional<Entry> read(String name) throws IOException {
        MeetingPlaceInput.checkName(name);
        return call(() -> records.read(name));
    }

    @Override
    public boolean compareAndSet(String name, @Nullable Entry expected, String text) throws IOException {
        return write(name, expected, text).isPresent();
    }

    @Override
    public Optional<Entry> replace(String name, @Nullable Entry expected, String text) throws IOException {
        Optional<PutObjectResponse> written = write(name, expected, text);
        return written.isPresent() && written.get().eTag() == null
                ? read(name).filter(entry -> entry.text().equals(text))
                : written.map(response -> new Entry(text, response.eTag()));
    }

    private Optional<PutObjectResponse> write(String name, @Nullable Entry expected, String text) throws IOException {
        MeetingPlaceInput.checkName(name);
        MeetingPlaceInput.checkText(text);
        return call(() -> records.compareAndSet(name, expected, text));
    }

    @Override
    public void writeStream(String name, InputStream data, long length) throws IOException {
        MeetingPlaceInput.checkName(name);
        MeetingPlaceInput.checkLength(length);
        call(() -> {
            streams.write(name, data, length);
            return true;
        });
    }

    @Override
    public InputStream readStream(String name) throws IOException {
        MeetingPlaceInput.checkName(name);
        return call(() -> streams.read(name));
    }

    @Override
    public List<String> streams() throws IOException {
        return call(streams::names);
    }

    @Override
    public List<String> wholeStreams() throws IOException {
        return call(() -> List.copyOf(streams.finishedNames()));
    }

    @Override
    public boolean billsRequests() {
        return true;
    }

    @Override
    public void deleteStream(String name) throws IOException {
        MeetingPlaceInput.checkName(name);
        call(() -> {
            streams.delete(name);
            return true;
        });
    }

    private interface Requests<T> {
        T send() throws IOException;
    }

    private <T> T call(Requests<T> requests) throws IOException {
        try {
            return requests.send();
        } catch (RuntimeException e) {
            // The SDK also throws other types than SdkException, for example after the client was closed.
            String reason = e instanceof SdkException ? e.getMessage() : e.toString();
            if (e instanceof S3Exception refusal && isChecksumError(refusal)) {
                reason += ". Some servers reject the SDK's optional checksums. If this error persists, build the client"
                        + " with requestChecksumCalculation(WHEN_REQUIRED).";
            } else if (e instanceof S3Exception refusal && refusal.statusCode() == HttpStatusCode.FORBIDDEN) {
                reason += ". Check the credentials. Grant s3:GetObject, s3:PutObject and s3:DeleteObject on the"
                        + " objects, and s3:ListBucket on the bucket.";
            }
            throw new IOException("A request to the meeting place " + location + " failed: " + reason, e);
        }
    }

    private static boolean isChecksumError(S3Exception e) {
        String code = e.awsErrorDetails() == null ? null : e.awsErrorDetails().errorCode();
        return "InvalidDigest".equals(code) || "BadDigest".equals(code);
    }

    @Override
    public String toString() {
        return location;
    }
}
