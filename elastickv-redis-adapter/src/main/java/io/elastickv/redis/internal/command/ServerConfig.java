package io.elastickv.redis.internal.command;

import io.elastickv.api.Bytes;
import io.elastickv.redis.internal.acl.Users;
import io.elastickv.redis.internal.resp.RequestParser;
import java.time.Duration;
import java.time.InstantSource;
import org.jspecify.annotations.Nullable;

/**
 * The server's settings, which the adapter's builder has already validated.
 *
 * @param advertisedPort the port to advertise, or 0 to advertise the bound port
 * @param password the default user's password as it was passed to the builder, or null if none was set
 * @param maxUnreadBytes the limit on the bytes that are buffered for a client that does not read its replies
 * @param maxTotalUnreadBytes the limit on the unread replies of all clients together
 * @param readTimeout how long a client that exceeds {@code maxUnreadBytes} may read nothing before it is disconnected
 */
public record ServerConfig(
        String host,
        int port,
        ServerMode mode,
        @Nullable String advertisedHost,
        int advertisedPort,
        @Nullable Bytes password,
        Users users,
        @Nullable TlsSettings tls,
        Duration timeout,
        Duration scriptTime,
        long scriptMemoryBytes,
        int maxClients,
        int threads,
        int maxCallsPerClient,
        boolean orderAcrossKeys,
        long maxUnreadBytes,
        long maxTotalUnreadBytes,
        Duration readTimeout,
        RequestParser.Limits limits,
        InstantSource clock) {}
