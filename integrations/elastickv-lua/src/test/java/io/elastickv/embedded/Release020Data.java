package io.elastickv.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.ElastickvNode;
import java.time.Duration;
import java.util.Properties;
import org.junit.jupiter.api.Test;

/** Tests the data that release 0.2.0 wrote with one engine. The tests need Redis commands and Lua scripts. */
abstract class Release020Data extends ReleasedDataContract {
    /** The length of all delays, visibility timeouts and times to live in the data. */
    static final Duration LIFETIME = Duration.ofHours(1);

    Release020Data(String archive, TestEngine engine, int subnet) {
        super(archive, engine, subnet, 3);
    }

    @Override
    protected final void write(ElastickvNode node, Properties notes) {
        new ReleasedCollections(node).write(notes);
        try (RedisSession redis = new RedisSession(node, clock())) {
            new ReleasedRedisKeys(redis).write(notes);
        }
    }

    @Override
    protected final void check(ElastickvNode node, Properties notes, Source source) {
        new ReleasedCollections(node).check();
        try (RedisSession redis = new RedisSession(node, clock())) {
            new ReleasedRedisKeys(redis).check(notes);
        }
    }

    @Override
    protected final void keepUsing(ElastickvNode node, Properties notes) throws Exception {
        new ReleasedCollections(node).keepUsing(notes);
        try (RedisSession redis = new RedisSession(node, clock())) {
            new ReleasedRedisKeys(redis).keepUsing(notes);
        }
    }

    @Test
    final void delaysAndTimesToLiveEndAfterTheUpgrade() throws Exception {
        travelTo("killed", LIFETIME.multipliedBy(2));
        ElastickvNode node = open("killed");
        new ReleasedCollections(node).checkAfterLifetime();
        try (RedisSession redis = new RedisSession(node, clock())) {
            assertThat(redis.call("EXISTS expiring hash:expiring")).isEqualTo("0");
            assertThat(redis.call("GET text")).isEqualTo("hello");
        }
    }
}
