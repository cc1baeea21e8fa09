package io.elastickv.redis.internal.command;

import io.elastickv.api.ElastickvNode;
import io.elastickv.api.MemoryInfo;
import io.elastickv.redis.internal.resp.Reply;
import io.elastickv.redis.internal.topology.Topology;
import java.time.Duration;
import java.util.Collection;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The adapter's settings and services that command handlers use. Thread-safe. */
public interface Server {
    /** Returns the adapter's settings. */
    ServerConfig config();

    /**
     * Returns the name of the node attribute in which each node publishes the address of its Redis adapter. TLS
     * adapters and plaintext adapters use different attributes, so that each kind advertises only its own kind to
     * clients. A cluster client cannot mix the two: it uses TLS either for all nodes or for none. A standalone adapter
     * is never advertised to cluster clients.
     */
    default String addressAttribute() {
        if (config().mode() == ServerMode.STANDALONE) {
            return "redis.standalone-address";
        }
        return tls() ? "redis.tls-address" : "redis.address";
    }

    /** Returns the cluster's current state as Redis Cluster clients see it. */
    default Topology topology() {
        return Topology.of(node().cluster(), addressAttribute(), advertisedHost(), advertisedPort());
    }

    /** Returns the memory use of the node's data, or an empty optional if the node stores none or does not tell. */
    default Optional<MemoryInfo> dataMemory() {
        try {
            return node().statistics().memory();
        } catch (UnsupportedOperationException wrapped) {
            return Optional.empty();
        }
    }

    /** Returns whether the port uses TLS. */
    default boolean tls() {
        return config().tls() != null;
    }

    /** Returns the node that the adapter serves. */
    ElastickvNode node();

    /** Returns the object that runs data commands. The object exists only after the command table has been built. */
    CommandRunner runner();

    /** Returns the command timeout, which limits each store operation and each transaction. */
    default Duration timeout() {
        return config().timeout();
    }

    /** Returns the host that the adapter advertises to clients and other nodes. */
    String advertisedHost();

    /** Returns the port that the adapter is bound to. */
    int port();

    /** Returns the port that the adapter advertises to clients and other nodes. */
    int advertisedPort();

    /** Logs a failed authentication. {@code detail} must not contain any text that could be a password. */
    void authenticationFailed(ClientState client, String detail);

    /** Runs blocking work on a thread outside the event loops. */
    <T> CompletableFuture<T> offLoop(Supplier<T> work);

    /**
     * Returns a future that completes when a large reply should be built. The future is delayed briefly, and by at most
     * {@code maxWait}, if unread replies occupy the memory that the new reply needs.
     */
    CompletableFuture<?> whenRoomForReply(long bytes, Duration maxWait);

    /** Returns the currently connected clients, oldest first. */
    Collection<ClientState> clients();

    /**
     * Delays the commands of all clients of this adapter for the given time.
     *
     * @param all true to delay all commands, false to delay only writes
     */
    void pause(long millis, boolean all);

    /** Returns the number of clients that wait for data, counting only those with a timeout if requested. */
    int blockedClients(boolean onlyWithTimeout);

    /**
     * Ends the wait of a blocked client. The returned future tells whether the client was blocked.
     *
     * @param error the reply for the blocked client, or null to reply as if the timeout had expired
     */
    CompletableFuture<Boolean> unblock(long clientId, @Nullable Reply error);

    /** Ends the current pause, if there is one. */
    void unpause();

    /** Returns the counters that {@code INFO} reports. */
    Statistics statistics();
}
