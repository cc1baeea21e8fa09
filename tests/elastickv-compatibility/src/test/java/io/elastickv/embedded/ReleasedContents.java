package io.elastickv.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import io.elastickv.api.ElastickvNode;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Properties;

/** Writes, checks and changes the data in the archives of a release. The data needs Redis commands and Lua scripts. */
enum ReleasedContents {
    OF_020,
    OF_030,
    OF_040,
    OF_050;

    /** The length of all delays, visibility timeouts and times to live in the data. */
    static final Duration LIFETIME = Duration.ofHours(1);

    /** Returns whether the release stored a list of {@linkplain ReleasedMembers members}. */
    boolean hasMembers() {
        return compareTo(OF_050) >= 0;
    }

    void write(ElastickvNode node, InstantSource clock, Properties notes) {
        new ReleasedCollections(node).write(notes);
        try (RedisSession redis = new RedisSession(node, clock)) {
            new ReleasedRedisKeys(redis).write(notes);
            if (this != OF_020) {
                new Release030Additions(node, redis).write(notes);
            }
        }
        if (compareTo(OF_040) >= 0) {
            new Release040Additions(node).write(notes);
        }
        if (compareTo(OF_050) >= 0) {
            new Release050Additions(node).write();
        }
    }

    void check(ElastickvNode node, InstantSource clock, Properties notes) {
        new ReleasedCollections(node).check();
        try (RedisSession redis = new RedisSession(node, clock)) {
            new ReleasedRedisKeys(redis).check(notes);
            if (this != OF_020) {
                new Release030Additions(node, redis).check(notes);
            }
        }
        if (compareTo(OF_040) >= 0) {
            new Release040Additions(node).check();
        }
        if (compareTo(OF_050) >= 0) {
            new Release050Additions(node).check();
        }
    }

    void keepUsing(ElastickvNode node, InstantSource clock, Properties notes) throws Exception {
        new ReleasedCollections(node).keepUsing(notes);
        try (RedisSession redis = new RedisSession(node, clock)) {
            new ReleasedRedisKeys(redis).keepUsing(notes);
            if (this != OF_020) {
                new Release030Additions(node, redis).keepUsing(notes);
            }
        }
        if (compareTo(OF_040) >= 0) {
            new Release040Additions(node).keepUsing(notes);
        }
        if (compareTo(OF_050) >= 0) {
            new Release050Additions(node).keepUsing();
        }
    }

    void checkAfterLifetime(ElastickvNode node, InstantSource clock) {
        new ReleasedCollections(node).checkAfterLifetime();
        try (RedisSession redis = new RedisSession(node, clock)) {
            assertThat(redis.call("EXISTS expiring hash:expiring")).isEqualTo("0");
            assertThat(redis.call("GET text")).isEqualTo("hello");
            if (this != OF_020) {
                new Release030Additions(node, redis).checkAfterLifetime();
            }
        }
        if (compareTo(OF_040) >= 0) {
            new Release040Additions(node).checkAfterLifetime();
        }
    }
}
