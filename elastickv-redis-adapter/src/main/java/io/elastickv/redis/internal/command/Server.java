package io.elastickv.redis.internal.command;

import io.elastickv.api.ElastickvNode;
import io.elastickv.redis.internal.acl.Users;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** What handlers need of the adapter that they work for. Thread-safe. */
public interface Server {

    /**
     * The name of the attribute under which nodes tell each other where their adapters listen. A client speaks to all
     * nodes as it does to the first, so it must learn only of adapters of the same kind.
     */
    default String addressAttribute() {
        return tls() ? "redis.tls-address" : "redis.address";
    }

    /** Whether the port speaks TLS. */
    boolean tls();

    /** Whether clients must show a certificate. */
    boolean clientCertificates();

    /** The node behind the adapter. */
    ElastickvNode node();

    /** The limit on the time of a command, {@code Duration} of a call and of loops of calls. */
    Duration timeout();

    /** The wall clock. */
    InstantSource clock();

    /** The host that the adapter is bound to and tells others. */
    String advertisedHost();

    /** The port that the adapter is bound to. */
    int port();

    /** The port under which clients reach the adapter. */
    int advertisedPort();

    /** The default user's password, as the builder got it; null for none. */
    byte @Nullable [] password();

    /** Who may connect. */
    Users users();

    /** Tells the operator that a client was refused; {@code detail} must have nothing that may be a password. */
    void authenticationFailed(ClientState client, String detail);

    /** Does what may block, and so must not be done on an event loop. */
    <T> CompletableFuture<T> offLoop(Supplier<T> work);

    /** The most clients at a time. */
    int maxClients();

    /** How much is kept for a client that does not read its replies. */
    long maxUnreadBytes();

    /** How long a client that has more than that may read nothing. */
    Duration readPatience();

    /** The longest string that a client may send. */
    int maxStringBytes();

    /** The clients connected now, oldest first. */
    Collection<ClientState> clients();

    /**
     * Holds up the commands of all clients of this adapter for a while.
     *
     * @param all whether also those that only read
     */
    void pause(long millis, boolean all);

    /** Ends all pauses. */
    void unpause();

    /** Counters for {@code INFO}. */
    Statistics statistics();
}
