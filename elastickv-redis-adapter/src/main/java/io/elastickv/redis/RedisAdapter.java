package io.elastickv.redis;

import io.elastickv.api.Bytes;
import io.elastickv.api.ElastickvNode;
import io.elastickv.api.Limits;
import io.elastickv.api.UnsafeBytes;
import io.elastickv.redis.internal.acl.Rules;
import io.elastickv.redis.internal.acl.User;
import io.elastickv.redis.internal.acl.Users;
import io.elastickv.redis.internal.resp.RequestParser;
import io.elastickv.redis.internal.server.RedisServer;
import io.elastickv.redis.internal.server.TlsSettings;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * Serves a node's store to Redis clients, in RESP2 and RESP3: plain clients and those that know Redis Cluster. Any
 * adapter takes any command, whichever node leads the key's shard. Thread-safe.
 *
 * <p>Adapters of different nodes know each other through the cluster; each publishes its address as the node's
 * attribute {@code redis.address}, or with TLS {@code redis.tls-address}. Closing an adapter ends its connections; the
 * node stays. Close the adapter before its node.
 */
public final class RedisAdapter implements AutoCloseable {

    private final RedisServer server;

    private RedisAdapter(RedisServer server) {
        this.server = server;
    }

    /** A builder with the defaults that its methods name. */
    public static Builder builder(ElastickvNode node) {
        return new Builder(node);
    }

    /** Where the adapter listens; the port is the real one even if port 0 was asked for. */
    public InetSocketAddress address() {
        return server.address();
    }

    /** Ends all connections and releases the port and the threads; idempotent. */
    @Override
    public void close() {
        server.close();
    }

    /** Collects the settings. Not thread-safe. */
    public static final class Builder {

        private static final int MAX_STRING_BYTES = Limits.MAX_VALUE_BYTES + 64 * 1024;
        private static final int MAX_ARGUMENTS = 1024 * 1024;
        private static final long MAX_REQUEST_BYTES = 64L * 1024 * 1024;
        private static final Duration READ_PATIENCE = Duration.ofMinutes(5);

        private final ElastickvNode node;
        private String host = "127.0.0.1";
        private int port = 6379;
        private @Nullable String advertisedHost;
        private int advertisedPort;
        private @Nullable Bytes password;
        private final Map<String, User> users = new HashMap<>();
        private @Nullable Path aclFile;
        private @Nullable Supplier<SSLContext> tls;
        private boolean requireClientCertificates;
        private Duration tlsHandshakeTimeout = Duration.ofSeconds(10);
        private Duration timeout = Duration.ofSeconds(5);
        private int maxClients = 10_000;
        private int threads = Math.max(1, Math.min(4, Runtime.getRuntime().availableProcessors()));
        private int maxPipeline = 512;
        private long maxUnreadBytes =
                Math.max(MAX_REQUEST_BYTES / 2, Runtime.getRuntime().maxMemory() / 16);
        private InstantSource clock = InstantSource.system();

        private Builder(ElastickvNode node) {
            this.node = Objects.requireNonNull(node, "node");
        }

        /**
         * Where to listen; 127.0.0.1 and 6379 by default. Port 0 takes a free one.
         *
         * @throws IllegalArgumentException if {@code bindPort} is not from 0 to 65535, or {@code bindHost} is empty
         */
        public Builder bind(String bindHost, int bindPort) {
            if (Objects.requireNonNull(bindHost, "host").isBlank()) {
                throw new IllegalArgumentException("host = \"" + bindHost + "\": must not be empty");
            }
            if (bindPort < 0 || bindPort > 65535) {
                throw new IllegalArgumentException("port = " + bindPort + ": must be from 0 to 65535");
            }
            host = bindHost;
            port = bindPort;
            return this;
        }

        /**
         * Under which host clients are told to reach this adapter. By default the host it is bound to, and if that
         * stands for all interfaces, the host of the node's cluster address.
         *
         * @throws IllegalArgumentException if {@code value} is empty
         */
        public Builder advertisedHost(String value) {
            if (Objects.requireNonNull(value, "advertisedHost").isBlank()) {
                throw new IllegalArgumentException("advertisedHost = \"" + value + "\": must not be empty");
            }
            advertisedHost = value;
            return this;
        }

        /**
         * Under which port clients are told to reach this adapter, such as the one that a container publishes. By
         * default the port that it is bound to.
         *
         * @throws IllegalArgumentException if {@code value} is not from 1 to 65535
         */
        public Builder advertisedPort(int value) {
            if (value < 1 || value > 65535) {
                throw new IllegalArgumentException("advertisedPort = " + value + ": must be from 1 to 65535");
            }
            advertisedPort = value;
            return this;
        }

        /**
         * The password that clients must give, that of the user {@code default}, who may do everything; none by
         * default.
         *
         * @throws IllegalArgumentException if {@code value} is empty
         */
        public Builder password(String value) {
            if (Objects.requireNonNull(value, "password").isEmpty()) {
                throw new IllegalArgumentException("password = \"\": must not be empty");
            }
            password = Bytes.utf8(value);
            return this;
        }

        /**
         * Defines a user in the syntax of Redis' {@code ACL SETUSER}, without selectors, such as {@code "on >secret
         * ~app:* +@all -@dangerous"}. Once there are users, the user {@code default} is off unless it is defined too,
         * or has a {@link #password}.
         *
         * @throws IllegalArgumentException if the name is taken or not valid, or a rule is not; the message tells the
         *     rule's number and never its text
         */
        public Builder user(String name, String rules) {
            User user = Rules.parse(Objects.requireNonNull(name, "name"), Objects.requireNonNull(rules, "rules"));
            if (users.putIfAbsent(name, user) != null) {
                throw new IllegalArgumentException("user = " + name + ": defined twice");
            }
            return this;
        }

        /**
         * A file of further users, a line {@code user <name> <rules>} for each, as {@link #user} takes them. It is read
         * by {@link #start()} and by the command {@code ACL LOAD}. None by default.
         */
        public Builder aclFile(Path value) {
            aclFile = Objects.requireNonNull(value, "aclFile");
            return this;
        }

        /**
         * Lets the port speak TLS 1.2 and 1.3, and nothing else; plain text by default. {@code contexts} is asked once
         * by {@link #start()}, which fails if it throws, and then for each connection, so that certificates can change
         * without a restart. It is called on the threads of connections: it must be thread-safe and quick.
         */
        public Builder tls(Supplier<SSLContext> contexts) {
            tls = Objects.requireNonNull(contexts, "tls");
            return this;
        }

        /**
         * Whether clients must show a certificate that the context of {@link #tls} trusts; not by default. A
         * certificate lets a client connect, and does not choose its user.
         */
        public Builder requireClientCertificates(boolean value) {
            requireClientCertificates = value;
            return this;
        }

        /**
         * The longest time from a connection's beginning to the end of its TLS handshake; 10 s by default.
         *
         * @throws IllegalArgumentException if {@code value} is below 1 ms
         */
        public Builder tlsHandshakeTimeout(Duration value) {
            tlsHandshakeTimeout = atLeastAMillisecond("tlsHandshakeTimeout", value);
            return this;
        }

        /**
         * The longest time that a command may take; 5 s by default.
         *
         * @throws IllegalArgumentException if {@code value} is below 1 ms
         */
        public Builder timeout(Duration value) {
            timeout = atLeastAMillisecond("timeout", value);
            return this;
        }

        /**
         * The most clients at a time; further ones get an error. 10,000 by default.
         *
         * @throws IllegalArgumentException if {@code value} is not positive
         */
        public Builder maxClients(int value) {
            maxClients = positive("maxClients", value);
            return this;
        }

        /**
         * The number of threads for connections; the number of cores, but at most 4, by default.
         *
         * @throws IllegalArgumentException if {@code value} is not positive
         */
        public Builder threads(int value) {
            threads = positive("threads", value);
            return this;
        }

        /**
         * The most commands of one client that are under way at a time; more are left unread until some have ended. 512
         * by default.
         *
         * @throws IllegalArgumentException if {@code value} is not positive
         */
        public Builder maxPipeline(int value) {
            maxPipeline = positive("maxPipeline", value);
            return this;
        }

        /**
         * How many bytes of one client's commands and replies are kept in memory; if there are more, no more of its
         * commands are read until it has read replies. Many a client sends a whole pipeline before it reads: one whose
         * replies have more than this is disconnected after five minutes. Values on their way from the store, of
         * {@link #maxPipeline} commands at most, come on top. A sixteenth of the heap, but at least 32 MiB, by default.
         *
         * @throws IllegalArgumentException if {@code value} is not positive
         */
        public Builder maxUnreadBytes(long value) {
            if (value < 1) {
                throw new IllegalArgumentException("maxUnreadBytes = " + value + ": must be positive");
            }
            maxUnreadBytes = value;
            return this;
        }

        /** The wall clock; the system's by default. */
        public Builder clock(InstantSource value) {
            clock = Objects.requireNonNull(value, "clock");
            return this;
        }

        /**
         * Binds and begins to serve.
         *
         * @throws java.io.UncheckedIOException if the address can't be bound, for example because the port is in use,
         *     or the ACL file can't be read
         * @throws IllegalArgumentException if settings contradict each other, the ACL file is not valid, or no user is
         *     on
         */
        public RedisAdapter start() {
            if (requireClientCertificates && tls == null) {
                throw new IllegalArgumentException("requireClientCertificates = true: needs tls");
            }
            if (password != null && users.containsKey(Users.DEFAULT)) {
                throw new IllegalArgumentException("password and user = default: give the password in the rules alone");
            }
            return new RedisAdapter(new RedisServer(
                    node,
                    new RedisServer.Config(
                            host,
                            port,
                            advertisedHost,
                            advertisedPort,
                            password,
                            new Users(password == null ? null : UnsafeBytes.array(password), users.values(), aclFile),
                            tls == null ? null : new TlsSettings(tls, requireClientCertificates, tlsHandshakeTimeout),
                            timeout,
                            maxClients,
                            threads,
                            maxPipeline,
                            maxUnreadBytes,
                            READ_PATIENCE,
                            new RequestParser.Limits(MAX_STRING_BYTES, MAX_ARGUMENTS, MAX_REQUEST_BYTES),
                            clock)));
        }

        private static Duration atLeastAMillisecond(String name, Duration value) {
            if (Objects.requireNonNull(value, name).compareTo(Duration.ofMillis(1)) < 0) {
                throw new IllegalArgumentException(name + " = " + value + ": must be at least 1 ms");
            }
            return value;
        }

        private static int positive(String name, int value) {
            if (value < 1) {
                throw new IllegalArgumentException(name + " = " + value + ": must be positive");
            }
            return value;
        }
    }
}
