package io.elastickv.status;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.elastickv.api.MapInfo;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which requests the server answers. */
final class StatusServerTest {

    private static final FakeNode FAKE = new FakeNode();
    private static StatusServer server;

    @BeforeAll
    static void start() throws IOException {
        FAKE.answer("maps", () -> List.of(new MapInfo("a b+c", 1, 2, false), new MapInfo("other", 1, 2, false)));
        server = StatusServer.start(FAKE.node(), 0);
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    /**
     * Sends a request to the test's server. A socket is needed, because HTTP clients do not let callers set the host.
     */
    private static String send(String request, String host) throws IOException {
        try (Socket socket = new Socket(server.uri().getHost(), server.uri().getPort())) {
            String text = request + " HTTP/1.1\r\nHost: " + host + "\r\nConnection: close\r\n\r\n";
            socket.getOutputStream().write(text.getBytes(UTF_8));
            return new String(socket.getInputStream().readAllBytes(), UTF_8);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"localhost", "LOCALHOST:9000", "127.0.0.1:7880", "[::1]:7880"})
    void servesThePageToLocalNames(String host) throws IOException {
        assertThat(send("GET /", host))
                .startsWith("HTTP/1.1 200")
                .contains("default-src 'none'", "frame-ancestors 'none'", "<!DOCTYPE html>")
                .doesNotContain("unsafe-");
    }

    @ParameterizedTest
    @ValueSource(strings = {"shop.example", "localhost.example:7880", "127.0.0.1.example", ""})
    void refusesOtherNames(String host) throws IOException {
        assertThat(send("GET /data", host)).startsWith("HTTP/1.1 403").doesNotContain("maps");
    }

    @Test
    void decodesTheFilter() {
        await().atMost(Duration.ofSeconds(30))
                .untilAsserted(() -> assertThat(send("GET /data?after=0&filter=a%20b%2B", "localhost"))
                        .contains("application/json", "a b+c")
                        .doesNotContain("other"));
    }

    @Test
    void answersOtherRequestsWithTheUsualStatusCodes() throws IOException {
        assertThat(send("HEAD /", "localhost")).startsWith("HTTP/1.1 200").endsWith("\r\n\r\n");
        assertThat(send("POST /data", "localhost")).startsWith("HTTP/1.1 405");
        assertThat(send("GET /missing", "localhost")).startsWith("HTTP/1.1 404");
        assertThat(send("GET /data?after=soon", "localhost")).startsWith("HTTP/1.1 400");
    }

    @Test
    void bindsToLoopbackAndReportsAPortThatIsInUse() throws IOException {
        assertThat(InetAddress.getByName(server.uri().getHost()).isLoopbackAddress())
                .isTrue();
        assertThatThrownBy(() -> StatusServer.start(FAKE.node(), server.uri().getPort()))
                .isInstanceOf(BindException.class);
    }
}
