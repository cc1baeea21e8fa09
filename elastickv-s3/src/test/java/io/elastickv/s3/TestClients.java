package io.elastickv.s3;

import io.elastickv.embedded.meeting.SeaweedServer;
import java.net.URI;
import java.util.Map;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;

/** Creates clients that use neither the machine's credentials nor its configuration. */
final class TestClients {

    private TestClients() {}

    /** Returns a client without the optional checksums, which SeaweedFS 4.18 rejects. */
    static S3Client of(URI endpoint) {
        return builder(endpoint)
                .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                .build();
    }

    /** Returns a builder with the SDK's default for checksums, as users of Amazon S3 have it. */
    static S3ClientBuilder builder(URI endpoint) {
        System.setProperty("aws.disableEc2Metadata", "true");
        return S3Client.builder()
                .overrideConfiguration(configuration -> configuration.defaultProfileFile(
                        ProfileFile.aggregator().build()))
                .credentialsProvider(StaticCredentialsProvider.create(
                        AwsBasicCredentials.create(SeaweedServer.ACCESS_KEY, SeaweedServer.SECRET_KEY)))
                .region(Region.of(SeaweedServer.REGION))
                .endpointOverride(endpoint)
                .forcePathStyle(true);
    }

    /** Replaces the environment of a process by one that leads the default chains only to the given server. */
    static ProcessBuilder withEnvironment(ProcessBuilder process, String endpointVariable, URI endpoint) {
        process.environment().clear();
        process.environment()
                .putAll(Map.of(
                        "AWS_ACCESS_KEY_ID",
                        SeaweedServer.ACCESS_KEY,
                        "AWS_SECRET_ACCESS_KEY",
                        SeaweedServer.SECRET_KEY,
                        "AWS_REGION",
                        SeaweedServer.REGION,
                        "AWS_EC2_METADATA_DISABLED",
                        "true",
                        "AWS_CONFIG_FILE",
                        "target/no-such-file",
                        "AWS_SHARED_CREDENTIALS_FILE",
                        "target/no-such-file"));
        process.environment().put(endpointVariable, endpoint.toString());
        return process;
    }
}
