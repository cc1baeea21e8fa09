package io.elastickv.embedded;

import static io.elastickv.embedded.ReleasedContents.LIFETIME;
import static io.elastickv.embedded.ReleasedDataContract.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.Codecs;
import io.elastickv.api.DistributedQueue;
import io.elastickv.api.DistributedQueue.Counts;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.EnqueueOptions;
import io.elastickv.api.QueueMessage;
import java.time.Duration;
import java.time.Instant;
import java.util.Properties;
import java.util.stream.IntStream;

/** The data in the formats that release 0.3.0 added. {@link #write} uses the API of that release. */
final class Release030Additions {
    private static final EnqueueOptions WHILE_QUEUED = EnqueueOptions.defaults().deduplicate("queued");
    private static final EnqueueOptions IN_WINDOW = EnqueueOptions.defaults().deduplicate("window", LIFETIME);

    /** A string of this size gets an eviction mark under any policy. */
    private static final String MARKED = "m".repeat(4_096);

    private final DistributedQueue<String> mails;
    private final RedisSession redis;

    Release030Additions(ElastickvNode node, RedisSession redis) {
        this.mails = node.queue("mails", Codecs.utf8());
        this.redis = redis;
        redis.call("SELECT 0");
    }

    void write(Properties notes) {
        mails.enqueue("sent", IN_WINDOW);
        mails.receive(PATIENCE).orElseThrow().acknowledge();
        notes.setProperty("deadMail", "" + mails.enqueue("dead"));
        QueueMessage<String> dead = mails.withMaxDeliveries(1).receive(PATIENCE).orElseThrow();
        notes.setProperty("enqueuedAt", dead.enqueuedAt().orElseThrow().toString());
        dead.reject(Duration.ZERO, "no such address");
        notes.setProperty("delayedMail", "" + mails.enqueue("delayed", LIFETIME));
        mails.enqueue("first", WHILE_QUEUED);
        long gap = mails.enqueue("canceled");
        mails.enqueue("last");
        mails.cancel(gap);

        redis.call("SET marked " + MARKED);
        redis.call("PFADD visitors:few 0 1 2");
        redis.jedis.pfadd(
                "visitors:many",
                IntStream.range(0, 5_000).mapToObj(Integer::toString).toArray(String[]::new));
        notes.setProperty("visitors", redis.call("PFCOUNT visitors:many"));
    }

    void check(Properties notes) {
        assertThat(mails.counts()).isEqualTo(new Counts(2, 1, 0, 1));
        QueueMessage<String> dead = mails.deadLetters(1).get(0);
        assertThat(dead.deadLetterReason()).contains("no such address");
        assertThat(dead.enqueuedAt()).contains(Instant.parse(notes.getProperty("enqueuedAt")));

        assertThat(redis.call("GET marked")).isEqualTo(MARKED);
        assertThat(redis.call("PFCOUNT visitors:few")).isEqualTo("3");
        assertThat(redis.call("PFCOUNT visitors:few visitors:many")).isEqualTo(notes.getProperty("visitors"));
    }

    void keepUsing(Properties notes) {
        mails.enqueue("duplicate", WHILE_QUEUED);
        mails.enqueue("duplicate", IN_WINDOW);
        assertThat(mails.cancel(Long.parseLong(notes.getProperty("delayedMail"))))
                .isTrue();
        assertThat(mails.requeueDeadLetter(Long.parseLong(notes.getProperty("deadMail"))))
                .isTrue();
        assertThat(mails.receive(10, PATIENCE))
                .map(QueueMessage::value)
                .containsExactlyInAnyOrder("dead", "first", "last");

        assertThat(redis.call("GETDEL marked")).isEqualTo(MARKED);
        assertThat(redis.call("PFADD visitors:many 4999")).isEqualTo("0");
        assertThat(redis.call("PFADD visitors:few 2 3")).isEqualTo("1");
        assertThat(redis.call("PFCOUNT visitors:few")).isEqualTo("4");
    }

    void checkAfterLifetime() {
        mails.enqueue("after the window", IN_WINDOW);
        assertThat(mails.receive(10, PATIENCE))
                .map(QueueMessage::value)
                .containsExactlyInAnyOrder("delayed", "first", "last", "after the window");
    }
}
