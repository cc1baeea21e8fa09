package io.elastickv.spring;

import io.elastickv.embedded.Durability;
import io.elastickv.embedded.Elastickv;
import io.elastickv.embedded.StorageEngine;
import io.elastickv.embedded.Tls;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.unit.DataSize;

/**
 * The settings of the node; an {@link ElastickvCustomizer} reaches the builder's others. A misspelt one fails the
 * start: a node that missed its seeds would form a cluster of its own.
 *
 * @param enabled Whether to start a node.
 * @param name Name of the node: unique in the cluster, and the same at every start. Required.
 * @param dataDirectory Where the node keeps its data. Required unless it is storage-less.
 * @param storageless Whether the node keeps no data, and only routes calls.
 * @param host Host at which other nodes reach this one. Default: 127.0.0.1; with dns the machine's own address.
 * @param port Port at which other nodes reach this one. Default: 7801, or any free one for a storage-less node.
 * @param seeds Addresses (host:port) of all initial members. Without any the node is a cluster of one.
 * @param join Addresses (host:port) of members of the cluster to join, instead of seeds.
 * @param bindHost Host on which the node listens, if that is not the one at which it is reached.
 * @param bindPort Port on which the node listens, if that is not the one at which it is reached.
 * @param dns Name (name:port) with the addresses of all nodes, such as a headless service.
 * @param founder Name of the node that founds a cluster if dns finds none.
 * @param sharedSecret Secret that encrypts between nodes, and without which nobody joins.
 * @param tls Certificates that do the same.
 * @param memoryLimit What the process may use. Default: the limit of its container.
 * @param zone What fails together with this node, such as a rack.
 * @param shards Number of shards that a new cluster begins with. Default: 8.
 * @param replicationFactor Replicas of each shard in a new cluster. Default: 3.
 * @param durability What an acknowledgement waits for. Default: fsync.
 * @param storage Where values are kept in memory. Default: off heap if the JVM allows it.
 * @param requestTimeout How long a call may last. Default: 5s.
 * @param electionTimeout Silence of a leader after which another is elected. Default: 1s.
 * @param replaceDeadNodesAfter Silence of a node after which its replicas are made anew on others. Default: 5m.
 * @param observeCalls Whether each call of the store beans is a Micrometer observation.
 */
@ConfigurationProperties(prefix = "elastickv", ignoreUnknownFields = false)
record ElastickvProperties(
        @DefaultValue("true") boolean enabled,
        @Nullable String name,
        @Nullable String dataDirectory,
        boolean storageless,
        @Nullable String host,
        @Nullable Integer port,
        @Nullable List<String> seeds,
        @Nullable List<String> join,
        @Nullable String bindHost,
        @Nullable Integer bindPort,
        @Nullable String dns,
        @Nullable String founder,
        @Nullable String sharedSecret,
        @Nullable Certificates tls,
        @Nullable DataSize memoryLimit,
        @Nullable String zone,
        @Nullable Integer shards,
        @Nullable Integer replicationFactor,
        @Nullable Durability durability,
        @Nullable StorageEngine storage,
        @Nullable Duration requestTimeout,
        @Nullable Duration electionTimeout,
        @Nullable Duration replaceDeadNodesAfter,
        boolean observeCalls) {

    /**
     * PEM files, which are read again when they change.
     *
     * @param certificate File with the certificate of the node.
     * @param privateKey File with its key.
     * @param authorities File with the certificates that are trusted.
     * @param requireName What the certificates of other nodes have to name, instead of their hosts.
     */
    record Certificates(
            @Nullable String certificate,
            @Nullable String privateKey,
            @Nullable String authorities,
            @Nullable String requireName) {
        Tls toTls() {
            if (certificate == null || privateKey == null || authorities == null) {
                throw new IllegalArgumentException("tls needs certificate, private-key and authorities");
            }
            Tls files = Tls.pem(Path.of(certificate), Path.of(privateKey), Path.of(authorities));
            return requireName == null ? files : files.requireName(requireName);
        }
    }

    private Elastickv network() {
        int actualPort = port != null ? port : storageless ? 0 : Elastickv.DEFAULT_PORT;
        Elastickv builder = host == null
                ? Elastickv.builder().port(actualPort)
                : Elastickv.builder().address(host, actualPort);
        if (bindHost != null || bindPort != null) {
            builder.bindAddress(bindHost != null ? bindHost : "0.0.0.0", bindPort != null ? bindPort : actualPort);
        }
        if (sharedSecret != null && tls != null) {
            throw new IllegalArgumentException("shared-secret and tls: leave one of the two out");
        }
        Optional.ofNullable(dns).ifPresent(builder::dns);
        Optional.ofNullable(founder).ifPresent(builder::founder);
        Optional.ofNullable(sharedSecret).ifPresent(builder::sharedSecret);
        Optional.ofNullable(tls).map(Certificates::toTls).ifPresent(builder::tls);
        return builder;
    }

    Elastickv toBuilder() {
        Elastickv builder = network();
        if (storageless) {
            builder.storageless();
        }
        // Not bound as a Path, which Spring would look for among its resources.
        Optional.ofNullable(dataDirectory)
                .filter(text -> !text.isBlank())
                .map(Path::of)
                .ifPresent(builder::dataDirectory);
        Optional.ofNullable(name).ifPresent(builder::name);
        Optional.ofNullable(seeds).ifPresent(builder::seeds);
        Optional.ofNullable(join).ifPresent(builder::join);
        Optional.ofNullable(memoryLimit).map(DataSize::toBytes).ifPresent(builder::memoryLimit);
        Optional.ofNullable(zone).ifPresent(builder::zone);
        Optional.ofNullable(shards).ifPresent(builder::shards);
        Optional.ofNullable(replicationFactor).ifPresent(builder::replicationFactor);
        Optional.ofNullable(durability).ifPresent(builder::durability);
        Optional.ofNullable(storage).ifPresent(builder::storage);
        Optional.ofNullable(requestTimeout).ifPresent(builder::requestTimeout);
        Optional.ofNullable(electionTimeout).ifPresent(builder::electionTimeout);
        Optional.ofNullable(replaceDeadNodesAfter).ifPresent(builder::replaceDeadNodesAfter);
        return builder;
    }

    /** Without the secret. */
    @Override
    public String toString() {
        return "ElastickvProperties[name=" + name + "]";
    }
}
