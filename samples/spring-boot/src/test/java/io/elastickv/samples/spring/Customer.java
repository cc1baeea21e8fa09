package io.elastickv.samples.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;

/** An HTTP client that sends one session cookie to all instances, like a browser behind a load balancer. */
final class Customer {

    static final Duration PATIENCE = Duration.ofSeconds(90);

    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private volatile String cookie = "";

    /** Sends a request such as {@code "GET /cart"}, and returns the response whatever its status is. */
    HttpResponse<String> send(int port, String request) throws IOException, InterruptedException {
        String[] methodAndPath = request.split(" ");
        HttpRequest.Builder builder = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + methodAndPath[1]))
                .method(methodAndPath[0], HttpRequest.BodyPublishers.noBody())
                .timeout(PATIENCE);
        if (!cookie.isEmpty()) {
            builder.header("Cookie", cookie);
        }
        HttpResponse<String> response = HTTP.send(builder.build(), HttpResponse.BodyHandlers.ofString());
        response.headers().firstValue("Set-Cookie").ifPresent(header -> cookie = header.split(";")[0]);
        return response;
    }

    /** Sends a request that must succeed, and returns the body of the response. */
    String call(int port, String request) throws IOException, InterruptedException {
        HttpResponse<String> response = send(port, request);
        assertThat(response.statusCode())
                .as("%s on port %d: %s", request, port, response.body())
                .isEqualTo(200);
        return response.body();
    }

    /** Repeats a request until the instance answers with the given status. */
    void awaitStatus(int port, String request, int status) {
        await(request + " answers with " + status)
                .atMost(PATIENCE)
                .ignoreExceptionsInstanceOf(IOException.class)
                .until(() -> send(port, request).statusCode() == status);
    }
}
