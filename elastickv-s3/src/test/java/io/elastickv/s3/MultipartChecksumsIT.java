package io.elastickv.s3;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.services.s3.S3Client;

/** Checks that all requests of a multipart upload agree on their checksums, which Amazon S3 requires. */
final class MultipartChecksumsIT {

    /** The CRC-32 values of 5 MiB of zeros and of one zero byte. */
    private static final List<String> CHECKSUMS = List.of("yTuzdQ==", "0gLvjQ==");

    private record Request(Headers headers, String text) {}

    private final List<Request> requests = new CopyOnWriteArrayList<>();
    private HttpServer server;
    private URI endpoint;

    @BeforeEach
    void start() throws IOException {
        server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        server.createContext("/", this::answer);
        server.start();
        endpoint = URI.create("http://127.0.0.1:" + server.getAddress().getPort());
    }

    @AfterEach
    void stop() {
        server.stop(0);
    }

    private void answer(HttpExchange exchange) throws IOException {
        try (exchange) {
            byte[] received = exchange.getRequestBody().readAllBytes();
            boolean isPart = exchange.getRequestMethod().equals("PUT");
            requests.add(new Request(exchange.getRequestHeaders(), isPart ? "" : new String(received, UTF_8)));
            byte[] body = (isPart ? "" : "<Result><UploadId>1</UploadId></Result>").getBytes(UTF_8);
            exchange.sendResponseHeaders(200, isPart ? -1 : body.length);
            exchange.getResponseBody().write(body);
        }
    }

    private void uploadTwoParts(S3Client client) throws IOException {
        byte[] data = new byte[(5 << 20) + 1];
        try (client) {
            S3MeetingPlace.of(client, "bucket", "")
                    .writeStream("backup", new BufferedInputStream(new ByteArrayInputStream(data)), data.length);
        }
        assertThat(requests).hasSize(4);
    }

    @Test
    void theDefaultClientNamesTheAlgorithmAndRepeatsTheChecksumsOfTheParts() throws IOException {
        uploadTwoParts(TestClients.builder(endpoint).build());

        assertThat(requests.get(0).headers().getFirst("x-amz-checksum-algorithm"))
                .isEqualTo("CRC32");
        assertThat(requests.subList(1, 3))
                .map(part -> part.headers().getFirst("x-amz-checksum-crc32"))
                .isEqualTo(CHECKSUMS);
        assertThat(requests.get(3).text()).containsSubsequence(CHECKSUMS);
    }

    @Test
    void aClientWithoutOptionalChecksumsSendsNone() throws IOException {
        uploadTwoParts(TestClients.of(endpoint));

        assertThat(requests).allSatisfy(request -> {
            assertThat(request.headers().entrySet().toString()).doesNotContainIgnoringCase("checksum");
            assertThat(request.text()).doesNotContainIgnoringCase("checksum");
        });
    }
}
