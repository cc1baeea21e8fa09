package io.elastickv.s3;

import java.net.URI;
import java.net.URISyntaxException;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Stream;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;

/** Creates a client from the environment. */
final class DefaultClient {

    private DefaultClient() {}

    static S3Client create() {
        S3ClientBuilder builder = S3Client.builder()
                .httpClientBuilder(UrlConnectionHttpClient.builder()
                        .connectionTimeout(Duration.ofSeconds(3))
                        .socketTimeout(Duration.ofSeconds(30)));
        // Other servers rarely have a DNS name for each bucket, and many reject the SDK's optional checksums.
        customEndpoint()
                .ifPresent(endpoint -> builder.endpointOverride(endpoint)
                        .forcePathStyle(true)
                        .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                        .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED));
        try {
            return builder.build();
        } catch (SdkException e) {
            throw new IllegalStateException(
                    "meetingPlace: cannot create an S3 client. Check that AWS_REGION is set. " + e.getMessage(), e);
        }
    }

    private static Optional<URI> customEndpoint() {
        return Stream.of(
                        System.getProperty("aws.endpointUrlS3"),
                        System.getenv("AWS_ENDPOINT_URL_S3"),
                        System.getProperty("aws.endpointUrl"),
                        System.getenv("AWS_ENDPOINT_URL"))
                .filter(value -> value != null && !value.isBlank())
                .findFirst()
                .map(DefaultClient::parseEndpoint);
    }

    private static URI parseEndpoint(String value) {
        try {
            URI endpoint = new URI(value.strip());
            if (endpoint.getHost() != null
                    && ("http".equals(endpoint.getScheme()) || "https".equals(endpoint.getScheme()))) {
                return endpoint;
            }
        } catch (URISyntaxException expected) {
            // This exception's message repeats the value, which may contain credentials.
        }
        throw new IllegalArgumentException("meetingPlace: the endpoint in AWS_ENDPOINT_URL_S3 or AWS_ENDPOINT_URL is"
                + " invalid. Write the endpoint in the form https://host:port.");
    }
}
