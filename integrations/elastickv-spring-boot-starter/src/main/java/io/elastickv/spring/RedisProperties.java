package io.elastickv.spring;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The settings of the auto-configured Redis port. This class must not refer to the adapter, which is optional.
 *
 * @param enabled Whether to open a port for Redis clients. Needs the dependency elastickv-redis-adapter.
 * @param host Host on which the port listens.
 * @param port Port for Redis clients. 0 selects a free port. Default: 6379, or 0 in a test.
 * @param advertisedHost Host that is announced to clients. Default: the host on which the port listens.
 * @param advertisedPort Port that is announced to clients. Default: the port for Redis clients.
 * @param password Password that clients must send. Default: no password.
 * @param mode Whether clients see a single Redis server or a Redis Cluster.
 * @param maxmemoryPolicy Which Redis keys the cluster evicts when memory runs low, such as allkeys-lru or volatile-ttl.
 *     Default: the cluster's current policy, which is noeviction in a new cluster.
 */
record RedisProperties(
        boolean enabled,
        @DefaultValue("127.0.0.1") String host,
        @Nullable Integer port,
        @Nullable String advertisedHost,
        @Nullable Integer advertisedPort,
        @Nullable String password,
        @DefaultValue("standalone") Mode mode,
        @Nullable String maxmemoryPolicy) {

    /** The modes of the adapter. */
    enum Mode {
        STANDALONE,
        CLUSTER,
        HYBRID
    }

    /** Returns a description that omits the password. */
    @Override
    public String toString() {
        return "RedisProperties[host=" + host + ", port=" + port + "]";
    }
}
