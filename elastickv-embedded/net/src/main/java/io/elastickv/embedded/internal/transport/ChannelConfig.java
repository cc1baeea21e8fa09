package io.elastickv.embedded.internal.transport;

import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.common.Slowdown;
import io.elastickv.embedded.internal.tls.TlsPolicy;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The configuration of a {@link ClusterChannel}. Use {@link #builder} to create one.
 *
 * @param clusterName the name of the JGroups cluster; nodes with different cluster names do not see each other
 * @param nodeName the node's name, which must be unique in the cluster and at most 255 bytes long in UTF-8
 * @param address the address at which other nodes reach this node; port 0 stands for any free port
 * @param bindAddress the address on which this node listens
 * @param seeds the addresses of other nodes; the list may include this node's own address
 * @param discovery returns further addresses of nodes, and may block or throw; null if there is no discovery
 * @param tls the TLS settings, or null for unencrypted connections
 * @param version the active cluster version
 * @param linksMayRest returns whether all nodes take part in the {@link WatchRing}
 * @param slowdown stretches the timeouts and the intervals of pings while this node is slow
 * @param storageless whether the node stores no data, as is the case for a client
 * @param incarnation a number that increases with every start of the node with this name
 * @param timeouts the intervals and timeouts of the network
 * @param maxOutboxBytesPerPeer the number of bytes that may be queued for one peer before further messages are dropped.
 *     Small messages and large messages have separate queues, and the limit applies to each queue. If no other large
 *     message is queued, a large message is accepted whatever its size.
 * @param maxMessageBytes the maximum size of a payload that is sent or received
 * @param linkFilter lets tests drop traffic between nodes
 */
public record ChannelConfig(
        String clusterName,
        String nodeName,
        PeerAddress address,
        PeerAddress bindAddress,
        List<PeerAddress> seeds,
        @Nullable Callable<List<PeerAddress>> discovery,
        @Nullable TlsPolicy tls,
        ClusterVersion version,
        BooleanSupplier linksMayRest,
        Slowdown slowdown,
        boolean storageless,
        long incarnation,
        Timeouts timeouts,
        int maxOutboxBytesPerPeer,
        int maxMessageBytes,
        LinkFilter linkFilter) {

    /** The default of {@link #maxOutboxBytesPerPeer}, which is enough for three values of the maximum size. */
    public static final int DEFAULT_MAX_OUTBOX_BYTES_PER_PEER = 64 << 20;

    /** The default of {@link #maxMessageBytes}, which is enough for the largest value (16 MB) and its headers. */
    public static final int DEFAULT_MAX_MESSAGE_BYTES = 32 << 20;

    /** Validates the settings. */
    public ChannelConfig {
        Objects.requireNonNull(timeouts, "timeouts");
        Objects.requireNonNull(linkFilter, "linkFilter");
        Objects.requireNonNull(address, "address");
        if (clusterName.isBlank()) {
            throw new IllegalArgumentException("clusterName must not be empty");
        }
        int nameBytes = Frames.nameBytes(nodeName).length;
        if (nodeName.isBlank() || nameBytes > Frames.MAX_NAME_BYTES) {
            throw new IllegalArgumentException("nodeName '" + nodeName + "' has " + nameBytes
                    + " bytes; allowed are 1 to " + Frames.MAX_NAME_BYTES);
        }
        if (maxMessageBytes < 1 || maxOutboxBytesPerPeer < Frames.FRAME_TARGET_BYTES) {
            throw new IllegalArgumentException("maxOutboxBytesPerPeer is " + maxOutboxBytesPerPeer
                    + " and maxMessageBytes " + maxMessageBytes + ": must be at least " + Frames.FRAME_TARGET_BYTES
                    + " and 1");
        }
        seeds = List.copyOf(seeds);
    }

    /** Returns a builder with the default settings. */
    public static Builder builder(String clusterName, String nodeName, PeerAddress address, long incarnation) {
        return new Builder(clusterName, nodeName, address, incarnation);
    }

    /**
     * The intervals and timeouts of the network, in milliseconds.
     *
     * @param pingIntervalMillis the interval at which an idle peer is pinged
     * @param unreachableAfterMillis how long a peer may be silent before it counts as unreachable
     * @param connectTimeoutMillis the timeout of one connection attempt
     * @param reconnectDelayMillis how long nothing is sent to a peer after a failed connection attempt
     * @param joinTimeoutMillis how long a starting node waits for a JGroups coordinator. After this time, the node
     *     creates its own JGroups view (member list).
     * @param verifySuspectMillis how long JGroups waits for a suspected member before it excludes that member from the
     *     view
     * @param mergeMinMillis the minimum interval at which JGroups searches for other views to merge with
     * @param mergeMaxMillis the maximum interval of that search
     * @param heartbeatMillis the interval of JGroups' own heartbeats
     * @param heartbeatTimeoutMillis how long a member's heartbeats may be missing before JGroups suspects the member
     */
    public record Timeouts(
            int pingIntervalMillis,
            int unreachableAfterMillis,
            int connectTimeoutMillis,
            int reconnectDelayMillis,
            int joinTimeoutMillis,
            int verifySuspectMillis,
            int mergeMinMillis,
            int mergeMaxMillis,
            int heartbeatMillis,
            int heartbeatTimeoutMillis) {

        /** The default timeouts. */
        public static final Timeouts DEFAULT = new Timeouts(200, 1_000, 1_000, 100, 500, 200, 300, 1_000, 1_000, 4_000);

        /** Checks that each timeout is at least twice the corresponding interval. */
        public Timeouts {
            if (pingIntervalMillis < 1 || unreachableAfterMillis < 2 * pingIntervalMillis) {
                throw new IllegalArgumentException("unreachableAfterMillis is " + unreachableAfterMillis
                        + ", which is less than two times pingIntervalMillis " + pingIntervalMillis);
            }
            if (heartbeatMillis < 1 || heartbeatTimeoutMillis < 2 * heartbeatMillis) {
                throw new IllegalArgumentException("heartbeatTimeoutMillis is " + heartbeatTimeoutMillis
                        + ", which is less than two times heartbeatMillis " + heartbeatMillis);
            }
        }
    }

    /** Builds a {@link ChannelConfig}. */
    public static final class Builder {
        private final String clusterName;
        private final String nodeName;
        private final PeerAddress address;
        private final long incarnation;
        private final List<PeerAddress> seeds = new ArrayList<>();
        private PeerAddress bindAddress;
        private @Nullable Callable<List<PeerAddress>> discovery;
        private @Nullable TlsPolicy tls;
        private ClusterVersion version = new ClusterVersion();
        private BooleanSupplier linksMayRest = () -> false;
        private Slowdown slowdown = new Slowdown();
        private boolean storageless;
        private Timeouts timeouts = Timeouts.DEFAULT;
        private int maxOutboxBytesPerPeer = DEFAULT_MAX_OUTBOX_BYTES_PER_PEER;
        private LinkFilter linkFilter = LinkFilter.OPEN;

        private Builder(String clusterName, String nodeName, PeerAddress address, long incarnation) {
            this.clusterName = clusterName;
            this.nodeName = nodeName;
            this.address = address;
            this.bindAddress = address;
            this.incarnation = incarnation;
        }

        public Builder seeds(List<PeerAddress> addresses) {
            seeds.addAll(addresses);
            return this;
        }

        public Builder bindAddress(PeerAddress value) {
            bindAddress = value;
            return this;
        }

        public Builder discovery(@Nullable Callable<List<PeerAddress>> value) {
            discovery = value;
            return this;
        }

        public Builder tls(@Nullable TlsPolicy value) {
            tls = value;
            return this;
        }

        public Builder version(ClusterVersion value) {
            version = value;
            return this;
        }

        public Builder linksMayRest(BooleanSupplier value) {
            linksMayRest = value;
            return this;
        }

        public Builder slowdown(Slowdown value) {
            slowdown = value;
            return this;
        }

        public Builder storageless(boolean value) {
            storageless = value;
            return this;
        }

        public Builder timeouts(Timeouts value) {
            timeouts = value;
            return this;
        }

        public Builder maxOutboxBytesPerPeer(int value) {
            maxOutboxBytesPerPeer = value;
            return this;
        }

        public Builder linkFilter(LinkFilter value) {
            linkFilter = value;
            return this;
        }

        public ChannelConfig build() {
            return new ChannelConfig(
                    clusterName,
                    nodeName,
                    address,
                    bindAddress,
                    seeds,
                    discovery,
                    tls,
                    version,
                    linksMayRest,
                    slowdown,
                    storageless,
                    incarnation,
                    timeouts,
                    maxOutboxBytesPerPeer,
                    DEFAULT_MAX_MESSAGE_BYTES,
                    linkFilter);
        }
    }
}
