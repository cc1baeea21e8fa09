package io.elastickv.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.elastickv.embedded.MeetingPlace;
import io.elastickv.embedded.MeetingPlace.Entry;
import io.elastickv.embedded.meeting.ChildJvm;
import io.elastickv.embedded.meeting.MeetingPlaceContract;
import io.elastickv.embedded.meeting.SeaweedServer;
import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;

@Tag("ci")
final class SeaweedMeetingPlaceIT extends MeetingPlaceContract {

    private static final String BUCKET = "elastickv";
    private static SeaweedServer server;
    private static S3Client client;

    private final String prefix = "tests/" + UUID.randomUUID();

    @BeforeAll
    static void startServer() throws IOException {
        server = SeaweedServer.launch();
        client = TestClients.of(server.endpoint());
        client.createBucket(request -> request.bucket(BUCKET));
        awaitVolumes();
    }

    /** After a start, the first write makes the server add volumes, and the second write waits up to 20 s for them. */
    private static void awaitVolumes() {
        for (String key : List.of("first", "second")) {
            client.putObject(request -> request.bucket(BUCKET).key(key), RequestBody.fromString(key));
        }
    }

    @AfterAll
    static void stopServer() throws IOException {
        if (server != null) {
            server.close();
        }
    }

    /** SeaweedFS retries a contended lock every 2 s, so a third writer can exceed the request timeout of 4 s. */
    @Override
    protected int contenders() {
        return 2;
    }

    @Override
    protected MeetingPlace open() {
        return S3MeetingPlace.of(client, BUCKET, prefix);
    }

    @Override
    protected ProcessBuilder largeStreamProcess(String heapOption) {
        return TestClients.withEnvironment(
                new ProcessBuilder(ChildJvm.command(heapOption, getClass().getName(), "s3://" + BUCKET + "/" + prefix)),
                "AWS_ENDPOINT_URL",
                server.endpoint());
    }

    public static void main(String[] arguments) throws IOException {
        try (S3MeetingPlace place = S3MeetingPlace.of(URI.create(arguments[0]))) {
            assertThat(place.compareAndSet("cluster", null, "text")).isTrue();
            copyLargeStream(place);
        }
    }

    @Override
    protected void beginOutage() throws IOException {
        server.stop();
    }

    @Override
    protected void endOutage() throws IOException {
        server.start();
        awaitVolumes();
    }

    @Test
    void similarPrefixesShareNothing() throws Exception {
        List<String> names = List.of("shop", "Shop", "shop2", "shop/streams/inner", "sh op+%26&?", "店");
        for (int i = 0; i < names.size(); i++) {
            MeetingPlace place = S3MeetingPlace.of(client, BUCKET, prefix + "/" + names.get(i));
            assertThat(place.compareAndSet("cluster", null, "text " + i)).isTrue();
            write(place, "backup" + i, bytes(1));
        }

        for (int i = 0; i < names.size(); i++) {
            MeetingPlace place = S3MeetingPlace.of(client, BUCKET, "/" + prefix + "/" + names.get(i) + "/");
            assertThat(place.read("cluster").map(Entry::text)).contains("text " + i);
            assertThat(place.streams()).containsExactly("backup" + i);
        }
    }

    @Test
    void aMissingBucketIsNotMistakenForAMissingRecord() {
        assertThatIOException()
                .isThrownBy(() -> S3MeetingPlace.of(client, "missing", prefix).read("cluster"))
                .withMessageContaining("s3://missing/");
    }

    @Test
    void aReplacementReturnsTheEntryThatTheNextOneExpects() throws Exception {
        checkReplacements(open());
    }

    @Test
    void aDamagedRecordCanBeReplaced() throws Exception {
        MeetingPlace place = open();
        for (int length : List.of(0, 100, 1_000_001)) {
            client.putObject(
                    request -> request.bucket(BUCKET).key(prefix + "/records/log"),
                    RequestBody.fromBytes(bytes(length)));

            assertThat(place.compareAndSet("log", place.read("log").orElseThrow(), "text " + length))
                    .isTrue();
        }
    }
}
