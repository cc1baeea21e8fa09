package io.elastickv.benchmarks;

import com.hazelcast.config.Config;
import com.hazelcast.config.MapConfig;
import com.hazelcast.config.NearCacheConfig;
import com.hazelcast.config.NetworkConfig;
import com.hazelcast.core.Hazelcast;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.map.IMap;
import io.elastickv.samples.LocalCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/** Hazelcast's IMap with two synchronous backups. This configuration is neither linearizable nor durable. */
final class HazelcastContender implements Contender {

    private final List<IMap<byte[], byte[]>> maps = new ArrayList<>();

    HazelcastContender(List<Integer> ports, boolean nearCache) {
        List<HazelcastInstance> members = ports.stream()
                .map(port -> Hazelcast.newHazelcastInstance(config(port, ports, nearCache)))
                .toList();
        for (HazelcastInstance member : members) {
            if (member.getCluster().getMembers().size() != ports.size()) {
                throw new IllegalStateException("Hazelcast's members have not found one another");
            }
            maps.add(member.getMap("values"));
        }
    }

    /**
     * Returns a configuration that uses only the loopback interface, with usage reporting and cloud discovery disabled.
     */
    static Config config(int port, List<Integer> ports, boolean nearCache) {
        MapConfig map = new MapConfig("values").setBackupCount(Math.min(2, ports.size() - 1));
        if (nearCache) {
            // Arrays are equal only in serialized form. By default, a member would not cache the keys that it owns.
            NearCacheConfig cache = new NearCacheConfig().setSerializeKeys(true).setCacheLocalEntries(true);
            cache.getEvictionConfig().setSize(Integer.MAX_VALUE);
            map.setNearCacheConfig(cache);
        }
        Config config = new Config()
                .setProperty("hazelcast.logging.type", "none")
                .setProperty("hazelcast.phone.home.enabled", "false")
                .setProperty("hazelcast.socket.bind.any", "false")
                .addMapConfig(map);
        NetworkConfig network = config.getNetworkConfig().setPort(port).setPortAutoIncrement(false);
        network.getInterfaces().setEnabled(true).addInterface("127.0.0.1");
        network.getJoin().getAutoDetectionConfig().setEnabled(false);
        network.getJoin().getMulticastConfig().setEnabled(false);
        network.getJoin().getTcpIpConfig().setEnabled(true).setMembers(LocalCluster.addresses(ports));
        return config;
    }

    @Override
    public CompletableFuture<?> put(int node, byte[] key, byte[] value) {
        return maps.get(node).setAsync(key, value).toCompletableFuture();
    }

    @Override
    public CompletableFuture<byte[]> get(int node, byte[] key) {
        return maps.get(node).getAsync(key).toCompletableFuture();
    }

    @Override
    public void putAndWait(int node, byte[] key, byte[] value) {
        maps.get(node).set(key, value);
    }

    @Override
    public byte[] getAndWait(int node, byte[] key) {
        return Objects.requireNonNull(maps.get(node).get(key));
    }
}
