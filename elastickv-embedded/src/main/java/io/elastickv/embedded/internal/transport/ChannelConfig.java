package io.elastickv.embedded.internal.transport;

import io.elastickv.embedded.internal.common.ClusterVersion;
import io.elastickv.embedded.internal.tls.TlsPolicy;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/**
 * All that a {@link ClusterChannel} needs to know. Use {@link #builder}.
 *
 * @param clusterName nodes with different names do not see one another
 * @param nodeName unique in the cluster, at most 255 bytes in UTF-8
 * @param address where others reach the node; port 0 only if storage-less
 * @param bindAddress where it listens
 * @param seeds where other nodes are found; the own address among them does no harm
 * @param discovery gives more such addresses, and may block or throw; null if there is none
 * @param tls null for plain text
 * @param version the active version of its cluster
 * @param storageless a member that keeps no data, such as a client
 * @param incarnation larger at every start of the node of this name
 * @param timeouts how patient the network is
 * @param maxOutboxBytesPerPeer how much may wait for one peer before more of it is dropped: of small messages, and
 *     again of large ones, of which one may always wait
 * @param maxMessageBytes the largest payload, sent or received
 * @param linkFilter what may pass: for tests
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
        boolean storageless,
        long incarnation,
        Timeouts timeouts,
        int maxOutboxBytesPerPeer,
        int maxMessageBytes,
        LinkFilter linkFilter) {

    /** Default of {@link #maxOutboxBytesPerPeer}: three of the largest values. */
    public static final int DEFAULT_MAX_OUTBOX_BYTES_PER_PEER = 64 << 20;

    /** Default of {@link #maxMessageBytes}: the largest value (16 MB) and what surrounds it. */
    public static final int DEFAULT_MAX_MESSAGE_BYTES = 32 << 20;

    /** Checks the fields against one another. */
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
        if (address.port() == 0 && !storageless) {
            throw new IllegalArgumentException("address " + address
                    + " has port 0: a node that stores data needs a port that others know; only a storage-less"
                    + " member may take any");
        }
        if (maxMessageBytes < 1 || maxOutboxBytesPerPeer < Frames.FRAME_TARGET_BYTES) {
            throw new IllegalArgumentException("maxOutboxBytesPerPeer is " + maxOutboxBytesPerPeer
                    + " and maxMessageBytes " + maxMessageBytes + ": must be at least " + Frames.FRAME_TARGET_BYTES
                    + " and 1");
        }
        seeds = List.copyOf(seeds);
    }

    /** A configuration with the defaults. */
    public static Builder builder(String clusterName, String nodeName, PeerAddress address, long incarnation) {
        return new Builder(clusterName, nodeName, address, incarnation);
    }

    /**
     * How patient the network is, in milliseconds.
     *
     * @param pingIntervalMillis how often a quiet peer is asked whether it is there
     * @param unreachableAfterMillis a peer not heard of for so long counts as unreachable
     * @param connectTimeoutMillis how long one attempt to connect may take
     * @param reconnectDelayMillis after a failed attempt nothing is sent to the peer for so long
     * @param joinTimeoutMillis how long JGroups waits for a coordinator's answer before it goes on alone
     * @param verifySuspectMillis how long JGroups asks a suspected member before it excludes it
     * @param mergeMinMillis the shortest interval at which separate views look for one another
     * @param mergeMaxMillis the longest such interval
     * @param heartbeatMillis JGroups' own heartbeats
     * @param heartbeatTimeoutMillis a member whose heartbeats stay away for so long is suspected by JGroups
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

        /** The defaults. */
        public static final Timeouts DEFAULT = new Timeouts(200, 1_000, 1_000, 100, 500, 200, 300, 1_000, 1_000, 4_000);

        /** Checks that no interval exceeds the timeout that counts it. */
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
        private boolean storageless;
        private Timeouts timeouts = Timeouts.DEFAULT;
        private int maxOutboxBytesPerPeer = DEFAULT_MAX_OUTBOX_BYTES_PER_PEER;
        private int maxMessageBytes = DEFAULT_MAX_MESSAGE_BYTES;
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

        public Builder maxMessageBytes(int value) {
            maxMessageBytes = value;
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
                    storageless,
                    incarnation,
                    timeouts,
                    maxOutboxBytesPerPeer,
                    maxMessageBytes,
                    linkFilter);
        }
    }
}
