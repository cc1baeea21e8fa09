package io.elastickv.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.elastickv.embedded.MeetingPlace.Entry;
import io.elastickv.embedded.internal.shared.MeetingStore;
import io.elastickv.embedded.meeting.ChildJvm;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.services.s3.DelegatingS3Client;
import software.amazon.awssdk.services.s3.S3Client;

/** Tests the answers that Amazon S3 documents, and those of faulty servers, with a scripted HTTP server. */
final class S3MeetingPlaceIT {

    private static final String ETAG = "\"current\"";

    private final List<String> requests = new CopyOnWriteArrayList<>();
    private final List<Integer> bodyLengths = new CopyOnWriteArrayList<>();
    private HttpServer server;
    private S3Client client;
    private S3MeetingPlace place;

    private volatile String fault = "";
    private volatile int recordStatus = 200;
    private volatile String recordError = "";

    @BeforeEach
    void start() throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getAllByName("127.0.0.1")[0], 0), 0);
        server.createContext("/", this::answer);
        server.start();
        client = TestClients.of(endpoint("127.0.0.1"));
        place = S3MeetingPlace.of(client, "bucket", "shop");
    }

    @AfterEach
    void stop() {
        client.close();
        server.stop(0);
    }

    private URI endpoint(String host) {
        return URI.create("http://" + host + ":" + server.getAddress().getPort());
    }

    /** Answers as if every object existed. */
    private void answer(HttpExchange exchange) throws IOException {
        bodyLengths.add(exchange.getRequestBody().readAllBytes().length);
        String path = exchange.getRequestURI().getPath();
        requests.add(exchange.getRequestMethod() + " " + path);
        if (fault.equals("silent")) {
            return;
        }
        int status = path.contains("/records/") ? recordStatus : conditionStatus(exchange);
        String body = status != 200
                ? "<Error><Code>" + recordError + "</Code><Message>refused</Message></Error>"
                : exchange.getRequestMethod().equals("GET") ? "text" : "";
        if (status == 200 && exchange.getRequestURI().toString().contains("list-type")) {
            body = "<ListBucketResult><Contents><Key>shop/streams/old</Key></Contents></ListBucketResult>";
        }
        int length = body.length() + (fault.equals("truncates") ? 10 : 0);
        exchange.getResponseHeaders().add("ETag", ETAG);
        exchange.sendResponseHeaders(status, length == 0 ? -1 : length);
        if (length > 0) {
            exchange.getResponseBody().write(body.getBytes(StandardCharsets.US_ASCII));
            exchange.getResponseBody().flush();
        }
        // For an incomplete body, this call throws, and the server closes the connection.
        exchange.getResponseBody().close();
    }

    private int conditionStatus(HttpExchange exchange) {
        String ifMatch = exchange.getRequestHeaders().getFirst("If-Match");
        if (fault.equals("denies") || exchange.getRequestURI().toString().contains("uploads")) {
            return 403;
        }
        if (fault.equals("fails once")) {
            fault = "";
            return 500;
        }
        if (fault.equals("does not implement")) {
            return 501;
        }
        if (exchange.getRequestHeaders().containsKey("If-None-Match")) {
            return fault.equals("ignores If-None-Match") ? 200 : 412;
        }
        if (ifMatch == null || fault.equals("ignores If-Match")) {
            return 200;
        }
        return ifMatch.equals(ETAG) && !fault.equals("rejects If-Match") ? 200 : 412;
    }

    @ParameterizedTest
    @ValueSource(strings = {"ignores If-None-Match", "ignores If-Match", "rejects If-Match", "does not implement"})
    void aServerWithoutConditionalWritesIsRefused(String behavior) {
        fault = behavior;

        for (int i = 0; i < 2; i++) {
            assertThatIOException()
                    .isThrownBy(() -> place.compareAndSet("cluster", null, "text"))
                    .withMessageContaining(behavior)
                    .withMessageContaining("needs conditional writes");
        }
        assertThat(requests).noneMatch(request -> request.contains("/records/"));
    }

    @Test
    void aShortStreamIsWrittenAndDeletedWithOneRequestEach() throws IOException {
        place.writeStream("segment", new ByteArrayInputStream(new byte[10]), 10);
        place.deleteStream("segment");

        assertThat(requests).containsExactly("PUT /bucket/shop/streams/segment", "DELETE /bucket/shop/streams/segment");
    }

    @Test
    void aStreamInMemoryIsOneRequestThatCanBeRepeated() throws IOException {
        fault = "fails once";

        place.writeStream("segment", new ByteArrayInputStream(new byte[6 << 20]), 6 << 20);

        assertThat(requests).hasSize(2).containsOnly("PUT /bucket/shop/streams/segment");
        assertThat(bodyLengths).allMatch(length -> length >= 6 << 20);
    }

    @Test
    void aReplacementIsOneRequest() throws IOException {
        MeetingStore.Entry first = place.store().replace("log", null, "first").orElseThrow();
        requests.clear();

        assertThat(place.store().replace("log", first, "second")).contains(new MeetingStore.Entry("second", ETAG));
        assertThat(requests).containsExactly("PUT /bucket/shop/records/log");
    }

    @Test
    void streamsAreListedAndDeletedWithoutThePermissionToListUploads() throws IOException {
        place.deleteStream("other");

        assertThat(requests).contains("DELETE /bucket/shop/streams/other");
        assertThat(place.streams()).containsExactly("old");
    }

    @Test
    void aDeniedStreamIsNotMissing() {
        fault = "denies";

        assertThatIOException()
                .isThrownBy(() -> place.readStream("old"))
                .isNotInstanceOf(NoSuchFileException.class)
                .withMessageContaining("s3:GetObject");
        assertThatIOException().isThrownBy(place::streams).withMessageContaining("s3:ListBucket");
    }

    @Test
    void theServerIsVerifiedOnceAndOnlyOnFirstUse() throws IOException {
        assertThat(requests).isEmpty();
        assertThat(place.compareAndSet("cluster", null, "first")).isTrue();
        requests.clear();

        assertThat(place.compareAndSet("cluster", new Entry("first", ETAG), "second"))
                .isTrue();
        assertThat(requests).containsExactly("PUT /bucket/shop/records/cluster");
    }

    @ParameterizedTest
    @CsvSource({"412,PreconditionFailed", "409,ConditionalRequestConflict", "404,NoSuchKey"})
    void aFailedConditionIsNotAnError(int status, String code) throws IOException {
        recordStatus = status;
        recordError = code;

        assertThat(place.compareAndSet("cluster", new Entry("old", ETAG), "new"))
                .isFalse();
    }

    @ParameterizedTest
    @CsvSource({"404,NoSuchBucket", "403,AccessDenied"})
    void otherRefusalsAreErrors(int status, String code) {
        recordStatus = status;
        recordError = code;

        assertThatIOException().isThrownBy(() -> place.read("cluster")).withMessageContaining("s3://bucket/shop/");
        assertThatIOException().isThrownBy(() -> place.compareAndSet("cluster", new Entry("old", ETAG), "new"));
    }

    @Test
    void aRejectedChecksumNamesTheSettingOfTheClient() {
        recordStatus = 400;
        recordError = "InvalidDigest";

        assertThatIOException()
                .isThrownBy(() -> place.compareAndSet("cluster", null, "text"))
                .withMessageContaining("requestChecksumCalculation(WHEN_REQUIRED)");
    }

    @Test
    void aDownloadThatEndsEarlyFails() throws IOException {
        fault = "truncates";

        assertThatIOException().isThrownBy(() -> place.read("cluster"));
        try (InputStream in = place.readStream("backup")) {
            assertThatIOException().isThrownBy(in::readAllBytes).withMessageContaining("too early");
        }
    }

    @Test
    @Tag("extended")
    @Timeout(value = 20, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void aReadGivesUpIfTheServerIsSilent() {
        fault = "silent";

        assertThatIOException().isThrownBy(() -> place.read("cluster"));
    }

    @Test
    void theClientOfTheApplicationStaysOpen() throws IOException {
        S3Client watched = new DelegatingS3Client(client) {
            @Override
            public void close() {
                throw new AssertionError("the client was closed");
            }
        };
        try (S3MeetingPlace other = S3MeetingPlace.of(watched, "bucket", "")) {
            assertThat(other.read("cluster")).contains(new Entry("text", ETAG));
        }
        assertThat(requests).containsExactly("GET /bucket/records/cluster");
    }

    @Test
    void aLocationTakesItsEndpointFromTheEnvironment() throws Exception {
        Process process = TestClients.withEnvironment(
                        new ProcessBuilder(ChildJvm.command(getClass().getName(), "s3://bucket/a%20b/c/")),
                        "AWS_ENDPOINT_URL_S3",
                        endpoint("localhost"))
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        try {
            assertThat(process.waitFor(1, TimeUnit.MINUTES)).isTrue();
            assertThat(process.exitValue()).isZero();
        } finally {
            process.destroyForcibly();
        }
        assertThat(requests).containsExactly("GET /bucket/a b/c/records/cluster");
    }

    /** Runs in a JVM whose environment names the test's server, because a valid location creates a default client. */
    public static void main(String[] arguments) throws IOException {
        for (String location : List.of("bucket/shop", "file:///shop", "s3:///shop", "s3://key:secret@bucket/shop")) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> S3MeetingPlace.of(URI.create(location)))
                    .withMessageNotContaining("secret");
        }
        try (S3MeetingPlace place = S3MeetingPlace.of(URI.create(arguments[0]))) {
            place.read("cluster");
        }
    }

    @Test
    void invalidSettingsAreRefused() {
        assertThatIllegalArgumentException().isThrownBy(() -> S3MeetingPlace.of(client, "s3://bucket", ""));
        assertThatIllegalArgumentException().isThrownBy(() -> S3MeetingPlace.of(client, "bucket", "${CLUSTER}"));
    }
}
