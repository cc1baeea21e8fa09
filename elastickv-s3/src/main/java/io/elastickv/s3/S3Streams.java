package io.elastickv.s3;

import io.elastickv.embedded.internal.shared.MeetingPlaceInput;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import software.amazon.awssdk.awscore.AwsRequestOverrideConfiguration;
import software.amazon.awssdk.core.ResponseInputStream;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.HttpStatusCode;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.ChecksumAlgorithm;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.MultipartUpload;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.NoSuchUploadException;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.S3Object;
import software.amazon.awssdk.services.s3.model.UploadPartRequest;

/** Keeps each stream in an object. An upload holds one part in memory, so that the client can repeat the request. */
final class S3Streams {
    private static final Logger LOG = LoggerFactory.getLogger(S3Streams.class);

    private static final AwsRequestOverrideConfiguration TIMEOUT = AwsRequestOverrideConfiguration.builder()
            .apiCallTimeout(Duration.ofMinutes(2))
            .build();

    /** Amazon S3 requires this size for every part except the last. */
    private static final int MIN_PART_BYTES = 5 << 20;

    private static final int MAX_PART_BYTES = 64 << 20;
    private static final int MAX_PARTS = 10_000;

    /** The limit for sending bytes that are already in memory with one request. */
    private static final int MAX_IN_MEMORY_BYTES = 48 << 20;

    private final S3Client client;
    private final String bucket;
    private final String folder;

    /** The streams that are known to have no unfinished upload, so that one request deletes them. */
    private final Set<String> complete = ConcurrentHashMap.newKeySet();

    private final AtomicBoolean hasWarned = new AtomicBoolean();

    S3Streams(S3Client client, String bucket, String folder) {
        this.client = client;
        this.bucket = bucket;
        this.folder = folder;
    }

    void write(String name, InputStream data, long length) throws IOException {
        if (data instanceof ByteArrayInputStream bytes
                && bytes.available() == length
                && length <= MAX_IN_MEMORY_BYTES) {
            bytes.mark(0);
            put(
                    name,
                    RequestBody.fromContentProvider(
                            () -> {
                                bytes.reset();
                                return bytes;
                            },
                            length,
                            "application/octet-stream"));
            return;
        }
        String key = folder + name;
        long partBytes = Math.max(MIN_PART_BYTES, length / MAX_PARTS + 1);
        if (partBytes > MAX_PART_BYTES) {
            throw new IOException("The stream " + name + " has " + length + " bytes, but a meeting place in S3 stores"
                    + " less than 625 GiB per stream. Use a directory as the meeting place.");
        }
        byte[] buffer = new byte[(int) Math.min(length, partBytes)];
        if (length <= partBytes) {
            put(name, nextPart(data, buffer, length));
            return;
        }
        // By default, the client adds a checksum to each part. Amazon S3 then completes the upload only if the upload
        // has named the algorithm, and the list of parts repeats the checksums.
        ChecksumAlgorithm algorithm = addsChecksums() ? ChecksumAlgorithm.CRC32 : null;
        String upload = client.createMultipartUpload(request -> request.bucket(bucket)
                        .key(key)
                        .checksumAlgorithm(algorithm)
                        .overrideConfiguration(TIMEOUT))
                .uploadId();
        List<CompletedPart> parts = new ArrayList<>();
        for (long left = length; left > 0; left -= buffer.length) {
            int number = parts.size() + 1;
            RequestBody body = nextPart(data, buffer, left);
            String checksum = algorithm == null ? null : crc32(buffer, (int) Math.min(left, buffer.length));
            UploadPartRequest request = UploadPartRequest.builder()
                    .bucket(bucket)
                    .key(key)
                    .uploadId(upload)
                    .partNumber(number)
                    .checksumCRC32(checksum)
                    .overrideConfiguration(TIMEOUT)
                    .build();
            String eTag = client.uploadPart(request, body).eTag();
            parts.add(CompletedPart.builder()
                    .partNumber(number)
                    .eTag(eTag)
                    .checksumCRC32(checksum)
                    .build());
        }
        client.completeMultipartUpload(request -> request.bucket(bucket)
                .key(key)
                .uploadId(upload)
                .multipartUpload(completed -> completed.parts(parts))
                .overrideConfiguration(TIMEOUT));
    }

    private void put(String name, RequestBody body) {
        client.putObject(request -> request.bucket(bucket).key(folder + name).overrideConfiguration(TIMEOUT), body);
        complete.add(name);
    }

    private boolean addsChecksums() {
        try {
            return client.serviceClientConfiguration().requestChecksumCalculation()
                    != RequestChecksumCalculation.WHEN_REQUIRED;
        } catch (UnsupportedOperationException | LinkageError e) {
            return false; // The application has its own implementation, or an SDK without default checksums.
        }
    }

    private static String crc32(byte[] bytes, int count) {
        CRC32 crc = new CRC32();
        crc.update(bytes, 0, count);
        return Base64.getEncoder()
                .encodeToString(ByteBuffer.allocate(Integer.BYTES)
                        .putInt((int) crc.getValue())
                        .array());
    }

    private static RequestBody nextPart(InputStream data, byte[] buffer, long left) throws IOException {
        int count = (int) Math.min(left, buffer.length);
        MeetingPlaceInput.readFully(data, buffer, count);
        return RequestBody.fromContentProvider(
                () -> new ByteArrayInputStream(buffer, 0, count), count, "application/octet-stream");
    }

    InputStream read(String name) throws NoSuchFileException {
        try {
            ResponseInputStream<GetObjectResponse> body = client.getObject(
                    request -> request.bucket(bucket).key(folder + name).overrideConfiguration(TIMEOUT));
            return new ObjectStream(body, body.response().contentLength());
        } catch (NoSuchKeyException e) {
            NoSuchFileException missing = new NoSuchFileException(
                    "s3://" + bucket + "/" + folder + name, null, "the stream is missing or incomplete");
            missing.initCause(e);
            throw missing;
        }
    }

    Set<String> finishedNames() {
        return namesOf(client
                .listObjectsV2Paginator(
                        request -> request.bucket(bucket).prefix(folder).overrideConfiguration(TIMEOUT))
                .contents()
                .stream()
                .map(S3Object::key));
    }

    List<String> names() {
        // The uploads are listed first, so that an upload that completes meanwhile is not missed.
        Set<String> unfinished = namesOf(uploads(folder).stream().map(MultipartUpload::key));
        Set<String> finished = finishedNames();
        finished.removeAll(unfinished);
        complete.retainAll(finished);
        complete.addAll(finished);
        return Stream.concat(unfinished.stream(), finished.stream()).toList();
    }

    private Set<String> namesOf(Stream<String> keys) {
        return keys.filter(key -> key.startsWith(folder))
                .map(key -> key.substring(folder.length()))
                .filter(MeetingPlaceInput::isName)
                .collect(Collectors.toCollection(LinkedHashSet::new));
    }

    void delete(String name) {
        String key = folder + name;
        if (!complete.remove(name)) {
            for (MultipartUpload upload : uploads(key)) {
                if (upload.key().equals(key)) {
                    abort(upload);
                }
            }
        }
        client.deleteObject(request -> request.bucket(bucket).key(key).overrideConfiguration(TIMEOUT));
    }

    private void abort(MultipartUpload upload) {
        try {
            client.abortMultipartUpload(request -> request.bucket(bucket)
                    .key(upload.key())
                    .uploadId(upload.uploadId())
                    .overrideConfiguration(TIMEOUT));
        } catch (NoSuchUploadException expected) {
            // The upload was completed or aborted meanwhile.
        } catch (S3Exception e) {
            tolerateDenial(e);
        }
    }

    private List<MultipartUpload> uploads(String prefix) {
        try {
            return client
                    .listMultipartUploadsPaginator(
                            request -> request.bucket(bucket).prefix(prefix).overrideConfiguration(TIMEOUT))
                    .uploads()
                    .stream()
                    .toList();
        } catch (S3Exception e) {
            tolerateDenial(e);
            return List.of();
        }
    }

    /** Rethrows any failure other than a denial. Unfinished uploads only cost space, so a node can leave them. */
    private void tolerateDenial(S3Exception e) {
        if (e.statusCode() != HttpStatusCode.FORBIDDEN) {
            throw e;
        }
        if (!hasWarned.getAndSet(true)) {
            LOG.warn(
                    "Interrupted uploads cannot be removed from the bucket {}. Grant s3:ListBucketMultipartUploads and"
                            + " s3:AbortMultipartUpload, or add a lifecycle rule that aborts incomplete uploads: {}",
                    bucket,
                    e.getMessage());
        }
    }
}
